import { readFileSync } from "node:fs";
import { join } from "node:path";

export const DOCS = join(import.meta.dirname, "..", "..", "docs");

/** Returns the commands in the `console` blocks of a page, each with the output below it. */
export function examplesIn(page: string): { command: string; output: string }[] {
  const blocks = [...readFileSync(join(DOCS, page), "utf8").matchAll(/^```console\n(.*?)^```/gmsu)];
  return blocks
    .flatMap(([, block = ""]) => block.split(/^\$ /mu).slice(1))
    .map((text) => {
      const end = text.search(/(?<![\\|])\n/u);
      return { command: text.slice(0, end), output: text.slice(end) };
    });
}

/** Compares two outputs without their white space. In the documented one, `…` is any text. */
export function matches(actual: string, documented: string): boolean {
  const parts = documented.replaceAll(/\s/gu, "").split("…");
  const pattern = parts.map((part) => part.replaceAll(/[$()*+.?[\\\]^{|}]/gu, "\\$&")).join(".*");
  return new RegExp(`^${pattern}$`, "u").test(actual.replaceAll(/\s/gu, ""));
}
