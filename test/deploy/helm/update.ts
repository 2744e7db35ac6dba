// `npm run generate -- chart` runs this script to regenerate the golden files and the plain
// Kubernetes manifests.
import { writeFileSync } from "node:fs";

import { renderGolden, valueSets } from "./render.ts";

for (const set of valueSets) writeFileSync(set.goldenPath, await renderGolden(set));
