// Copies the version from package.json to the files that cannot read it there. With --check, the
// script writes nothing and fails if one of them differs.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const ROOT = join(import.meta.dirname, "..");

/** Each pattern matches exactly the version, wherever it occurs in its file. */
const COPIES = {
  Dockerfile: /(?<=^ARG VERSION=).+/gmu,
  "deploy/helm/hearth/Chart.yaml": /(?<=^(?:version|appVersion): ).+/gmu,
  "deploy/README.md": /(?<=hearth:)\d\S+/gu,
  "docs/getting-started/install.md": /(?<=hearth:)\d\S+|(?<=hearth-(?:chart-)?)\d\S+(?=\.tgz)/gu,
  "docs/operations/kubernetes.md": /(?<=hearth:|tag: )\d+\.\d+\.\S+/gu,
};

const { version } = JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8"));
for (const [path, pattern] of Object.entries(COPIES)) {
  const text = readFileSync(join(ROOT, path), "utf8");
  if (text.search(pattern) < 0) throw new Error(`${path} no longer has a version that matches ${pattern}`);
  const wanted = text.replaceAll(pattern, version);
  if (!process.argv.includes("--check")) {
    writeFileSync(join(ROOT, path), wanted);
  } else if (text !== wanted) {
    process.stderr.write(`${path} does not have version ${version}: run npm run generate -- version\n`);
    process.exitCode = 1;
  }
}
