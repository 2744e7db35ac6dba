/**
 * Generates the UI's font from @fontsource-variable/archivo. The package's Latin file is 90 kB.
 * Dropping the weights and widths that the UI never uses halves its size.
 */
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";

import subsetFont from "subset-font";

const SOURCE = new URL("../node_modules/@fontsource-variable/archivo/", import.meta.url);
const UI = new URL("../ui/", import.meta.url);

const latin1 = String.fromCodePoint(...Array.from({ length: 224 }, (_, index) => 32 + index));
const font = await subsetFont(
  readFileSync(new URL("files/archivo-latin-wdth-normal.woff2", SOURCE)),
  `${latin1}\u2009−–—‘’“”…•↑↓`,
  { targetFormat: "woff2", variationAxes: { wght: { min: 400, max: 700 }, wdth: { min: 85, max: 100 } } },
);
writeFileSync(new URL("src/styles/archivo.woff2", UI), font);
copyFileSync(new URL("LICENSE", SOURCE), new URL("LICENSE.archivo", UI));
console.log(`generated the font: ${font.length} bytes`);
