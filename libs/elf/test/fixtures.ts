import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { brotliDecompressSync } from "node:zlib";

import {
  buildIndex,
  createDemangler,
  DEMANGLER_FILE,
  type BuiltIndex,
  type IndexOptions,
} from "../src/build/index.ts";
import { readIndexHeader, readIndexPage, type SymbolIndex } from "../src/index.ts";
import { sourceOf } from "../src/range-source.ts";

export interface Frame {
  readonly name: string;
  /** The name of the file, without its folder. */
  readonly file?: string;
  readonly line?: number;
}

export interface Fixture {
  readonly buildId: string;
  readonly supplementId?: string;
  readonly isPositionIndependent: boolean;
  readonly segments: readonly { readonly offset: number; readonly address: number; readonly size: number }[];
  /** Frames are listed with the innermost first. */
  readonly addresses: readonly { readonly address: number; readonly frames: readonly Frame[] }[];
}

export const FIXTURES = JSON.parse(fixtureFile("expected.json").toString()) as Readonly<
  Record<string, Fixture>
>;

export const demangle = createDemangler(readFileSync(createRequire(import.meta.url).resolve(DEMANGLER_FILE)));

export function fixtureFile(name: string): Buffer<ArrayBuffer> {
  return brotliDecompressSync(readFileSync(join(import.meta.dirname, "fixtures", `${name}.br`)));
}

/** Indexes a file. Any supplement that it asks for is that of `cpp-dwz`. */
export function indexOf(file: Buffer, options: Partial<IndexOptions> = {}): Promise<BuiltIndex> {
  const openSupplement = async () => sourceOf(fixtureFile("cpp-dwz.supplement"));
  return buildIndex(sourceOf(file), { demangle, memoryBytes: 64 << 20, openSupplement, ...options });
}

export async function openBytes(bytes: Buffer): Promise<SymbolIndex> {
  const header = await readIndexHeader(sourceOf(bytes));
  return { header, page: (page) => readIndexPage(sourceOf(bytes), header, page) };
}
