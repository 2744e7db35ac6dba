/** Writes `fixtures/layouts.json.br`. It needs gcc, binutils and lld. */
import { execSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { brotliCompressSync } from "node:zlib";

export interface Layout {
  readonly name: string;
  /** The binary and its separate debug file, in Base64. */
  readonly files: Readonly<Record<"binary" | "debug file", string>>;
  /** The addresses that all loaded segments span. */
  readonly image: { readonly start: number; readonly limit: number };
  readonly code: { readonly offset: number; readonly address: number; readonly size: number };
  readonly addresses: readonly number[];
  /** The function that `addr2line` finds at each address. */
  readonly functions: readonly string[];
}

const KINDS = { pie: "-fPIE -pie", fixed: "-fno-PIE -no-pie", library: "-fPIC -shared" };
// The code fills several pages, so that an error of one page finds another function.
const SOURCE = [
  "const char table[9000] = {1};",
  ...Array.from({ length: 12 }, (_, i) => `void work${i}(void) { __asm__(".skip 1500"); }`),
  "int main(void) { return 0; }",
].join("\n");

const cwd = mkdtempSync(join(tmpdir(), "layouts-"));
writeFileSync(join(cwd, "shop.c"), SOURCE);
const layouts = ["bfd", "gold", "lld"].flatMap((linker) =>
  Object.entries(KINDS).map(([kind, flags]) => link(`${linker} ${kind}`, `-fuse-ld=${linker} ${flags}`)),
);
writeFileSync(
  join(import.meta.dirname, "fixtures/layouts.json.br"),
  brotliCompressSync(JSON.stringify(layouts)),
);
rmSync(cwd, { recursive: true });

function link(name: string, flags: string): Layout {
  const run = (command: string): string => execSync(command, { cwd, encoding: "utf8" });
  const read = (file: string): string => readFileSync(join(cwd, file), "base64");
  run(`gcc -g -fdebug-prefix-map=${cwd}=. ${flags} -o shop shop.c`);
  run("objcopy --only-keep-debug shop shop.debug");
  const segments = Array.from(
    run("readelf -lW shop").matchAll(/LOAD +(\w+) (\w+) \w+ \w+ (\w+) ..(.)/gu),
    (row) => ({
      offset: Number(row[1]),
      address: Number(row[2]),
      size: Number(row[3]),
      isCode: row[4] === "E",
    }),
  );
  const addresses = Array.from(
    run("nm -n shop").matchAll(/(\w+) T work/gu),
    (row) => Number(`0x${row[1]}`) + 4,
  );
  const output = run(`addr2line -fp -e shop ${addresses.map((each) => each.toString(16)).join(" ")}`);
  return {
    name,
    files: { binary: read("shop"), "debug file": read("shop.debug") },
    image: { start: segments[0]!.address, limit: segments.at(-1)!.address + segments.at(-1)!.size },
    code: segments.find(({ isCode }) => isCode)!,
    addresses,
    functions: output.match(/^\w+/gmu)!,
  };
}
