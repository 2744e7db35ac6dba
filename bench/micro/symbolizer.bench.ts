import { symbolize } from "@hearth/elf";
import { fixtureFile, indexOf, openBytes } from "@hearth/elf/testing";
import { buildSymbols } from "@hearth/testing";
import { bench, group } from "mitata";

const GO = "go-stripped-arm64";
const ADDRESSES = 10_000;
/** The Go fixture has at least this much code. */
const CODE_BYTES = 300_000;

export async function register(): Promise<void> {
  group("index", () => {
    for (const name of ["c-zstd", "cpp-lto", "cpp-dwz", GO]) {
      const file = fixtureFile(name);
      bench(`${name}, ${Math.round(file.length / 1000)} kB`, () => indexOf(file));
    }
  });
  const index = await openBytes((await indexOf(fixtureFile(GO))).bytes);
  const start = index.header.base + index.header.pageStarts[0]!;
  const { symbols } = buildSymbols(
    Array.from({ length: ADDRESSES }, (_, i) => `0x${(start + (i * CODE_BYTES) / ADDRESSES).toString(16)}`),
  );
  // Without a range, the mapping leaves the addresses as they are.
  const none = new Uint32Array(symbols.mappings.flags.length);
  const profile = {
    ...symbols,
    mappings: { ...symbols.mappings, startLow: none, limitLow: none, limitHigh: none },
  };
  const pages = await Promise.all(Array.from(index.header.pageStarts, (_, page) => index.page(page)));
  const cached = { ...index, page: async (page: number) => pages[page]! };
  if ((await symbolize(profile, new Map([[1, cached]]))) === profile)
    throw new Error("no address has a name");
  group(`name ${ADDRESSES} addresses`, () => {
    bench("decoding the pages", () => symbolize(profile, new Map([[1, index]])));
    bench("with cached pages", () => symbolize(profile, new Map([[1, cached]])));
  });
}
