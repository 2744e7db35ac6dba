import { failureClassOf, InvalidArgumentError, ResourceExhaustedError } from "@hearth/errors";
import { withoutGoShapes } from "@hearth/symbols";
import type { CodeRange, CodeSegment } from "../addresses.ts";
import { Budget } from "../budget.ts";
import { CodeMap } from "../code-map.ts";
import { DwarfFile, loadDwarfSections, supplementIdOf } from "../dwarf/dwarf-file.ts";
import { readUnits } from "../dwarf/read-units.ts";
import {
  DebugInfoLevel,
  debugInfoLevelOf,
  hasData,
  readElf,
  SectionFlag,
  SectionType,
  SegmentFlag,
  SegmentType,
  type ElfFile,
  type Section,
} from "../elf/elf-file.ts";
import { FunctionSymbols } from "../elf/symbol-table.ts";
import { encodeIndex } from "../format/index-header.ts";
import { readGo, type GoCode } from "../go/read-go.ts";
import type { Demangler } from "../names/demangler.ts";
import { ShortNames } from "../names/short-names.ts";
import type { RangeSource } from "../range-source.ts";
import { writePages, type Coverage } from "./write-pages.ts";

export interface IndexOptions {
  readonly demangle: Demangler;
  /** The memory for the sections of the file and for all that is built from them. */
  readonly memoryBytes: number;
  /** Whether to read only the symbol tables. */
  readonly namesOnly?: boolean;
  /** Opens a supplementary file (DWARF that several binaries share), if it is available. */
  readonly openSupplement?: (buildId: string) => Promise<RangeSource | undefined>;
}

export interface BuiltIndex {
  readonly bytes: Buffer<ArrayBuffer>;
  readonly coverage: Coverage;
  /** Whether most of the named code has files, lines and inlined calls. */
  readonly hasLines: boolean;
  /** Why some of the file was not used. It reads as the end of a sentence about the file. */
  readonly problem: string | undefined;
  /** The build ID of a missing supplementary file, without which the DWARF cannot be read. */
  readonly missingSupplement: string | undefined;
  /** Whether the index has only names, because more would have exceeded the memory. */
  readonly isOverBudget: boolean;
}

/** More code than this outside of Go's tables means that the binary has C code with DWARF. */
const MAX_NON_GO_BYTES = 1024;
const MAX_CODE_RANGES = 64;
const MAX_ASSUMED_SECTION_BYTES = 2 ** 31;
/**
 * Demangling makes real names a few times longer, but crafted ones 2,000 times. So we allow this
 * many characters per byte of input, on top of the fixed allowance below.
 */
const DEMANGLED_PER_BYTE = 16;
const FREE_DEMANGLED_CHARACTERS = 16 << 20;

/**
 * Turns an ELF file into an index from addresses to functions and lines. Corrupt parts of the file
 * are left out. If the file does not fit into the memory, the index has only the names of
 * functions.
 *
 * @throws {InvalidArgumentError} if the file is unsupported, or names no function at all.
 * @throws {ResourceExhaustedError} if not even the names fit into the memory.
 */
export async function buildIndex(source: RangeSource, options: IndexOptions): Promise<BuiltIndex> {
  const elf = await readElf(source);
  if (!elf.is64Bit || !elf.isLittleEndian)
    throw new InvalidArgumentError("only 64-bit little-endian files are supported, such as x86-64 and arm64");
  if (elf.isRelocatable) throw new InvalidArgumentError("object files and kernel modules are not supported");
  try {
    return await new IndexBuild(elf, options).run();
  } catch (error) {
    if (!(error instanceof ResourceExhaustedError) || options.namesOnly) throw error;
    const names = await new IndexBuild(elf, { ...options, namesOnly: true })
      .run()
      .catch((second: unknown) => Promise.reject(failureClassOf(second) === "transient" ? second : error));
    return { ...names, problem: error.message, isOverBudget: true };
  }
}

class IndexBuild {
  readonly #elf: ElfFile;
  readonly #options: IndexOptions;
  readonly #map: CodeMap;
  #problem: string | undefined;
  #missingSupplement: string | undefined;

  constructor(elf: ElfFile, options: IndexOptions) {
    this.#elf = elf;
    this.#options = options;
    this.#map = new CodeMap(codeRangesOf(elf), new Budget(options.memoryBytes));
  }

  async run(): Promise<BuiltIndex> {
    const [elf, map] = [this.#elf, this.#map];
    const symbols = new FunctionSymbols(map);
    await this.#unlessCorrupt(() => symbols.read(elf, SectionType.symbols));
    await this.#unlessCorrupt(() => symbols.read(elf, SectionType.dynamicSymbols));
    await this.#unlessCorrupt(() => symbols.readMiniDebugInfo(elf));
    symbols.finish();
    const go = this.#options.namesOnly ? undefined : await this.#readLines();
    const maxCharacters = FREE_DEMANGLED_CHARACTERS + DEMANGLED_PER_BYTE * map.budget.inputBytes;
    const names = new ShortNames(this.#options.demangle, maxCharacters);
    const { pages, coverage, namedBytes, bytesWithLines } = writePages(map, (text, id) =>
      withoutGoShapes(go?.names.has(id) ? text : names.of(text)),
    );
    if (namedBytes === 0 && this.#missingSupplement === undefined)
      throw new InvalidArgumentError(this.#problem ?? "the file has neither symbols nor debug information");
    return {
      bytes: encodeIndex({ base: map.base, segments: codeSegmentsOf(elf) }, pages),
      coverage,
      hasLines: bytesWithLines > namedBytes / 2,
      problem:
        this.#problem ??
        (names.isExhausted ? "some names stay mangled, because they grow too long" : undefined),
      missingSupplement: this.#missingSupplement,
      isOverBudget: false,
    };
  }

  async #readLines(): Promise<GoCode | undefined> {
    const hasDwarf = debugInfoLevelOf(this.#elf) === DebugInfoLevel.dwarf;
    // Without the program's data, Go's tables lack the inlined calls that DWARF has.
    const go =
      hasDwarf && !hasData(this.#elf)
        ? undefined
        : await this.#unlessCorrupt(() => readGo(this.#elf, this.#map));
    const isAllGo = go !== undefined && this.#map.codeBytes - go.sizeBytes <= MAX_NON_GO_BYTES;
    if (!isAllGo && hasDwarf) await this.#unlessCorrupt(() => this.#readDwarf(go !== undefined));
    return go;
  }

  async #readDwarf(skipsGo: boolean): Promise<void> {
    const { budget } = this.#map;
    const supplementId = await supplementIdOf(this.#elf, budget);
    let supplement: DwarfFile | undefined;
    if (supplementId !== undefined) {
      const source = await this.#options.openSupplement?.(supplementId);
      if (!source) {
        this.#missingSupplement = supplementId;
        this.#problem = `its DWARF needs the supplementary file with the build ID ${supplementId}`;
        return;
      }
      supplement = new DwarfFile(await loadDwarfSections(await readElf(source), budget), budget);
    }
    const file = new DwarfFile(await loadDwarfSections(this.#elf, budget), budget, supplement);
    const problem = readUnits(file, this.#map, { skipsGo });
    this.#problem ??= problem;
  }

  async #unlessCorrupt<T>(read: () => Promise<T>): Promise<T | undefined> {
    try {
      return await read();
    } catch (error) {
      if (!(error instanceof InvalidArgumentError) || failureClassOf(error) !== "bad_input") throw error;
      this.#map.dropRun();
      this.#problem ??= error.message;
      return undefined;
    }
  }
}

function codeRangesOf(elf: ElfFile): readonly CodeRange[] {
  const sections = elf.sections
    .filter(({ flags }) => flags & SectionFlag.executable)
    .map((section) => ({
      address: section.address,
      sizeBytes: section.sizeBytes || assumedSizeOf(section, elf),
    }))
    .filter(({ sizeBytes }) => sizeBytes > 0);
  return sections.length > 0 && sections.length <= MAX_CODE_RANGES ? sections : codeSegmentsOf(elf);
}

/**
 * The stripped files that Grafana Alloy and Parca upload keep the address of each section, but not
 * its size. We assume that a section reaches to the next one. Overestimating is harmless, because
 * functions have their own sizes.
 */
function assumedSizeOf({ type, address }: Section, { sections }: ElfFile): number {
  if (type !== SectionType.noBits || address === 0) return 0;
  const later = sections.filter((each) => each.flags & SectionFlag.allocated && each.address > address);
  return Math.min(MAX_ASSUMED_SECTION_BYTES, ...later.map((each) => each.address - address));
}

function codeSegmentsOf({ segments }: ElfFile): CodeSegment[] {
  return segments
    .filter(({ type, flags }) => type === SegmentType.load && flags & SegmentFlag.executable)
    .filter(({ offset, fileBytes, sizeBytes }) => Number.isSafeInteger(offset + fileBytes + sizeBytes))
    .slice(0, MAX_CODE_RANGES)
    .map(({ address, sizeBytes, offset, fileBytes }) => ({ address, sizeBytes, offset, fileBytes }));
}
