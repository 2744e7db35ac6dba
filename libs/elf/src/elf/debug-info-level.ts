import { findSection, type ElfFile } from "./elf-file.ts";

/** How much a file can tell about its code. A higher value means more detail. */
export const DebugInfoLevel = { none: 0, exportedNames: 1, names: 2, goTable: 3, dwarf: 4 } as const;
export type DebugInfoLevel = (typeof DebugInfoLevel)[keyof typeof DebugInfoLevel];

/** Classifies a file by the names of its sections, without reading them. */
export function debugInfoLevelOf(elf: ElfFile): DebugInfoLevel {
  if (findSection(elf, ".debug_info", ".zdebug_info")) return DebugInfoLevel.dwarf;
  if (findSection(elf, ".gopclntab", ".go.buildinfo"))
    return hasData(elf) ? DebugInfoLevel.goTable : DebugInfoLevel.names;
  if (findSection(elf, ".symtab", ".gnu_debugdata")) return DebugInfoLevel.names;
  return findSection(elf, ".dynsym") ? DebugInfoLevel.exportedNames : DebugInfoLevel.none;
}

/** Tells whether a file has its program's variables, which Alloy and Parca strip with the code. */
export function hasData(elf: ElfFile): boolean {
  return findSection(elf, ".noptrdata", ".data") !== undefined;
}
