import { readdirSync, readFileSync } from "node:fs";

const folder = new URL("fixtures/", import.meta.url);

/**
 * The raw request bodies of small test profiles. Some were captured from real agents, and some were
 * written by hand.
 */
export const fixtures: readonly { readonly name: string; readonly body: Uint8Array }[] = readdirSync(folder)
  .toSorted()
  .map((name) => ({ name, body: readFileSync(new URL(name, folder)) }));
