/**
 * Measures what the checks for regressions cost in a fleet of 500 services that each release once a
 * day:
 *
 *   npm run bench -- findings [--only cost|store|page] [--services 16] [--instances 1]
 *     [--ingest SECONDS] [--page-services 200] [--baseline PROGRAM]
 *
 * `cost` ingests the profiles of 500 services for three minutes. It measures the background checks
 * with `--services` services, and extrapolates them. `--ingest` gives the cost of ingest per hour
 * from an earlier run, and skips that part. `store` looks for stalls with a full store of findings.
 * `page` times the start page and the top functions of `--page-services` services. `--baseline`
 * names another `hearth` command, whose start page is timed on a copy of the data.
 */
import { join } from "node:path";
import { parseArgs } from "node:util";

import { temporaryFolder } from "../../../test/support/temporary-folder.ts";
import { measureChecks, REFRESHES_PER_HOUR } from "./checks.ts";
import { measureFullStore } from "./full-store.ts";
import { measureIngest } from "./ingest.ts";
import { measureStartPage } from "./start-page.ts";

const { values } = parseArgs({
  options: {
    only: { type: "string" },
    services: { type: "string", default: "16" },
    instances: { type: "string", default: "1" },
    ingest: { type: "string" },
    "page-services": { type: "string", default: "200" },
    baseline: { type: "string" },
  },
});

const FLEET_SIZE = 500;

const runs = (part: string): boolean => (values.only ?? part) === part;
const folder = temporaryFolder("findings");
try {
  if (runs("cost")) await measureCost();
  if (runs("store")) await measureFullStore();
  if (runs("page"))
    await measureStartPage(folder.path, {
      serviceCount: Number(values["page-services"]),
      baseline: values.baseline,
    });
} catch (error) {
  // If the server also fails to stop, that error would hide the first one.
  throw error instanceof SuppressedError ? error.suppressed : error;
} finally {
  folder.remove();
}

async function measureCost(): Promise<void> {
  const instanceCount = Number(values.instances);
  const ingest =
    Number(values.ingest) ||
    (await measureIngest(join(folder.path, "ingest"), {
      serviceCount: FLEET_SIZE,
      instanceCount,
    }));
  console.log(`ingesting ${FLEET_SIZE} services takes ${ingest.toFixed(0)} s of CPU time per hour`);
  const costs = await measureChecks(join(folder.path, "checks"), {
    serviceCount: Number(values.services),
    instanceCount,
    targetCount: FLEET_SIZE,
  });
  const describe = (perHour: number): string =>
    `${perHour.toFixed(1)} s per hour, or ${((100 * perHour) / ingest).toFixed(1)}% of ingest`;
  const part = (name: string, seconds: number, timesPerHour: number): number => {
    console.log(
      `${name}: ${(1000 * seconds).toFixed(1)} ms, which makes ${describe(seconds * timesPerHour)}`,
    );
    return seconds * timesPerHour;
  };
  const refreshes =
    part("per refresh", costs.perRefresh, REFRESHES_PER_HOUR) +
    part("per service and refresh", costs.perServiceAndRefresh, FLEET_SIZE * REFRESHES_PER_HOUR);
  const versioned =
    part("per release", costs.perRelease, FLEET_SIZE / 24) +
    part("lasting changes and leaks, per service and hour", costs.perServiceAndHour, FLEET_SIZE);
  const unversioned = part(
    "the same without a version label",
    costs.perUnversionedServiceAndHour,
    FLEET_SIZE,
  );
  console.log(`all checks with version labels: ${describe(refreshes + versioned)}`);
  console.log(`all checks without version labels: ${describe(refreshes + unversioned)}`);
}
