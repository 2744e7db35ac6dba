// Generates the settings reference, docs/reference/settings.md, from the schemas in the code. With
// --check, the script writes nothing and fails if the file is stale.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { settingsReference } from "../libs/config/src/index.ts";
import { schemas } from "../services/standalone/src/settings.ts";

const path = join(import.meta.dirname, "..", "docs", "reference", "settings.md");
const wanted = settingsReference(schemas);

if (!process.argv.includes("--check")) {
  writeFileSync(path, wanted);
} else if (readFileSync(path, "utf8") !== wanted) {
  process.stderr.write("docs/reference/settings.md is stale: run npm run generate -- settings\n");
  process.exitCode = 1;
}
