/*
 * The name of a C function such as `deflate` doesn't show that it is system code; its binary does.
 * Call trees keep only a frame's name and file, so in them we put the binary in front of the file,
 * as in `libz.so.1!deflate.c`. Stored and exported profiles keep their files as they are.
 */
import type { Symbols } from "./columns.ts";
import { stringAt } from "./strings.ts";

/** Matches the libraries that load and run a program, wherever they are installed. */
export const RUNTIME_LIBRARY =
  /(?:^|\/)(?:ld|linux-vdso|lib(?:c|m|pthread|stdc\+\+|gcc_s|jvm|java|jli|nio|coreclr|node|ruby|python\d))[.-]/u;

/** `/usr/local` is missing, because programs install their own libraries there. */
const SYSTEM_FOLDER = /^(?:\/proc\/\d+\/root)?(?:\/usr)?\/lib(?:32|64)?\//u;
const KERNEL = /^(?:vmlinux$|\[(?:kernel|vdso))/u;
const LIBRARY = /^[\w.+-]{1,100}\.(?:so[\d.]{0,20}|dylib)$/u;
const BINARY_IN_FILE = /^(?:vmlinux|[\w.+-]{1,100}\.(?:so[\d.]{0,20}|dylib))!/u;

/** Returns a prefix such as `libz.so.1!` for a system library or the kernel, and "" otherwise. */
export function systemPrefixOf(binaryPath: string): string {
  const path = binaryPath.replace(/ \(deleted\)$/u, "");
  const name = path.slice(path.lastIndexOf("/") + 1);
  if (KERNEL.test(name)) return "vmlinux!";
  if (!LIBRARY.test(name)) return "";
  // The eBPF profiler sends no folders. Distributions give libraries a version; plugins have none.
  const isInstalled = name === path ? /\.so\.\d/u.test(name) : SYSTEM_FOLDER.test(path);
  return isInstalled || RUNTIME_LIBRARY.test(name) ? `${name}!` : "";
}

/** Splits the file of a call tree's frame. The binary is empty unless it is the system's. */
export function splitFile(file: string): { binary: string; source: string } {
  const prefix = BINARY_IN_FILE.exec(file)?.[0] ?? "";
  return { binary: prefix.slice(0, -1), source: file.slice(prefix.length) };
}

/** Puts the binary in front of the file of each function that occurs only in system binaries. */
export function withSystemBinaries(symbols: Symbols): Symbols {
  const { strings, mappings, functions, locations, lines } = symbols;
  const prefixes = Array.from(mappings.filename, (path) => path && systemPrefixOf(stringAt(strings, path)));
  if (!prefixes.some(Boolean)) return symbols;
  // Each function's system binary: -1 until it is seen, and 0 once it is seen outside of them.
  const mappingOf = new Int32Array(functions.name.length).fill(-1);
  for (let at = 1; at < locations.mapping.length; at++) {
    const mapping = prefixes[locations.mapping[at]!] ? locations.mapping[at]! : 0;
    for (let line = locations.firstLine[at]!; line < locations.firstLine[at + 1]!; line++)
      if (mappingOf[lines.functionIndex[line]!] !== 0) mappingOf[lines.functionIndex[line]!] = mapping;
  }
  const stringCount = strings.offsets.length - 1;
  const added: Uint8Array[] = [];
  const indexes = new Map<number, number>();
  const encoder = new TextEncoder();
  const filename = functions.filename.map((file, i) => {
    if (mappingOf[i]! <= 0) return file;
    const key = mappingOf[i]! * stringCount + file;
    if (!indexes.has(key)) {
      indexes.set(key, stringCount + added.length);
      added.push(encoder.encode(`${prefixes[mappingOf[i]!]}${stringAt(strings, file)}`));
    }
    return indexes.get(key)!;
  });
  if (added.length === 0) return symbols;
  const offsets = new Uint32Array(stringCount + added.length + 1);
  offsets.set(strings.offsets);
  for (const [i, { length }] of added.entries())
    offsets[stringCount + i + 1] = offsets[stringCount + i]! + length;
  const bytes = new Uint8Array(offsets.at(-1)!);
  bytes.set(strings.bytes.subarray(0, offsets[stringCount]));
  for (const [i, text] of added.entries()) bytes.set(text, offsets[stringCount + i]);
  return { ...symbols, strings: { bytes, offsets }, functions: { ...functions, filename } };
}
