export { checkElf } from "./elf/check-elf.ts";
export { checkElfStart, DebugInfoLevel, debugInfoLevelOf, readBuildIds, readElf } from "./elf/elf-file.ts";
export { INDEX_VERSION, readIndexHeader } from "./format/index-header.ts";
export { readIndexPage, type SymbolIndex } from "./format/index-page.ts";
export type { RangeSource } from "./range-source.ts";
export { symbolize } from "./symbolize.ts";
