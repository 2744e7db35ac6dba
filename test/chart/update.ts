// Writes the golden files and the plain manifests. `npm run chart` runs it.
import { writeFileSync } from "node:fs";

import { renderGolden, valueSets } from "./render.ts";

for (const set of valueSets) writeFileSync(set.goldenPath, await renderGolden(set));
