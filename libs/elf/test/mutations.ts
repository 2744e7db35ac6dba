import { InvalidArgumentError, ResourceExhaustedError } from "@hearth/errors";
import { seededRandom } from "@hearth/runtime";

import { readElf } from "../src/index.ts";
import { sourceOf } from "../src/range-source.ts";
import { fixtureFile, FIXTURES, indexOf, openBytes } from "./fixtures.ts";

interface Seed {
  readonly file: Buffer;
  /** The headers, and the sections that the readers use. */
  readonly regions: readonly { readonly offset: number; readonly fileBytes: number }[];
}

const USED_SECTIONS = /debug|sym|strtab|dynstr|\.go|rel/u;
const EDGE_BYTES = [0, 1, 0x7f, 0x80, 0xff];
/** Go's files are a hundred times slower than the others, so they get one mutation in this many. */
const GO_SHARE = 200;

const seeds = new Map<string, Seed>();

/**
 * Indexes a fixture with a few bytes changed, and reads the index back.
 *
 * @returns whether the file gave an index.
 * @throws if the reader fails with an error that is not one of its documented ones.
 */
export async function indexMutation(seed: number): Promise<boolean> {
  const random = seededRandom(seed);
  const below = (limit: number): number => Math.floor(random.next() * limit);
  const pick = <T>(items: readonly T[]): T => items[below(items.length)]!;
  const isGo = seed % GO_SHARE === GO_SHARE - 1;
  const { file, regions } = await seedOf(
    pick(Object.keys(FIXTURES).filter((name) => name.startsWith("go") === isGo)),
  );
  const mutated = Buffer.from(file);
  for (let count = 1 + below(6); count > 0; count--) {
    const { offset, fileBytes } = pick(regions);
    // Headers come first, and decide more than the bytes behind them.
    const at = offset + below(below(2) === 0 ? Math.min(fileBytes, 128) : fileBytes);
    const end = Math.min(mutated.length, at + pick([1, 1, 1, 2, 4, 8]));
    mutated.fill(below(2) === 0 ? pick(EDGE_BYTES) : below(256), at, end);
  }
  let bytes: Buffer;
  try {
    ({ bytes } = await indexOf(mutated));
  } catch (cause) {
    if (cause instanceof InvalidArgumentError || cause instanceof ResourceExhaustedError) return false;
    throw new Error(`seed ${seed} fails with an unexpected error`, { cause });
  }
  const index = await openBytes(bytes);
  for (const page of index.header.pageStarts.keys()) await index.page(page);
  return true;
}

async function seedOf(name: string): Promise<Seed> {
  if (!seeds.has(name)) {
    const file = fixtureFile(name);
    const { sections } = await readElf(sourceOf(file));
    const sectionTable = { offset: Number(file.readBigUInt64LE(40)), fileBytes: 64 * sections.length };
    const used = sections.filter((section) => section.fileBytes > 0 && USED_SECTIONS.test(section.name));
    seeds.set(name, { file, regions: [{ offset: 0, fileBytes: 512 }, sectionTable, sectionTable, ...used] });
  }
  return seeds.get(name)!;
}
