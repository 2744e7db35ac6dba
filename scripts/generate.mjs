// The entry point of `npm run generate`.
import { listOf, rejectName, runNode, wantsHelp } from "./entry-points.mjs";

/**
 * The generators, in the order in which they run. The routine ones need no tools and accept
 * `--check`, so they run by default, and `npm test` checks their output.
 */
const GENERATORS = {
  proto: {
    about: "Generates TypeScript from proto/.",
    files: ["scripts/generate-proto.mjs"],
    isRoutine: true,
  },
  settings: {
    about: "Generates docs/reference/settings.md from the schemas of the settings.",
    files: ["scripts/generate-settings.mjs"],
    isRoutine: true,
  },
  metrics: {
    about: "Generates docs/reference/metrics.md from the declarations of the metrics.",
    files: ["test/repository/metrics/metrics-page.ts"],
    isRoutine: true,
  },
  senders: {
    about: "Generates docs/reference/senders.md from the table of senders.",
    files: ["test/repository/senders-page.ts"],
    isRoutine: true,
  },
  version: {
    about: "Copies the version from package.json to the chart, the Dockerfile and the docs.",
    files: ["scripts/generate-version.mjs"],
    isRoutine: true,
  },
  openapi: {
    about: "Generates docs/reference/openapi.yaml from proto/ and scripts/openapi/.",
    files: ["scripts/openapi/generate.ts"],
    isRoutine: true,
  },
  dashboards: {
    about: "Generates the Grafana dashboards from scripts/dashboards/.",
    files: ["scripts/dashboards/generate.ts"],
    isRoutine: true,
  },
  chart: {
    about: "Generates the chart's schema and README, the plain manifests and the golden files.",
    needs: "helm",
    files: ["scripts/generate-chart.mjs", "test/deploy/helm/update.ts"],
  },
  roles: {
    about: "Generates docs/reference/roles.md from the routes of a running server.",
    files: ["test/integration/access/roles-page.ts"],
  },
  font: { about: "Generates the UI's font.", files: ["scripts/generate-font.mjs"] },
  screenshots: {
    about: "Takes the screenshots in docs/images.",
    needs: "Chromium",
    files: ["test/ui/doc-images.ts"],
  },
  log: {
    about: "Records the metastore's log for the test of a state version that is not released yet.",
    files: ["services/metastore/test/state/record-log.ts"],
  },
  release: {
    about: "Freezes the data and the interfaces of a new version, which later ones must keep.",
    files: ["test/conformance/compatibility/freeze.ts"],
  },
};
const ROUTINE = Object.keys(GENERATORS).filter((name) => GENERATORS[name].isRoutine);

const USAGE = `Usage: npm run generate -- [NAME...] [--check]

Updates generated files. The default names are: ${ROUTINE.join(", ")}.
For these, --check writes nothing, and fails if a file is out of date.

${listOf(GENERATORS)}`;

process.exitCode = main(process.argv.slice(2));

function main(args) {
  if (wantsHelp(args)) {
    console.log(USAGE);
    return 0;
  }
  const flags = args.filter((arg) => arg === "--check");
  const given = args.filter((arg) => arg !== "--check");
  const unknown = given.find((name) => !Object.hasOwn(GENERATORS, name));
  if (unknown !== undefined) return rejectName("generator", unknown, GENERATORS);
  if (flags.length > 0 && !given.every((name) => ROUTINE.includes(name))) {
    console.error(`--check works only with: ${ROUTINE.join(", ")}`);
    return 2;
  }
  for (const file of (given.length > 0 ? given : ROUTINE).flatMap((name) => GENERATORS[name].files)) {
    const status = runNode([file, ...flags]);
    if (status !== 0) return status;
  }
  return 0;
}
