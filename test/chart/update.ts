// This script regenerates the golden files and the plain Kubernetes manifests. Run it with `npm run
// chart`.
import { writeFileSync } from "node:fs";

import { renderGolden, valueSets } from "./render.ts";

for (const set of valueSets) writeFileSync(set.goldenPath, await renderGolden(set));
