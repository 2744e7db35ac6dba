export { addressName, binaryName, frameName, unsymbolizedMappings } from "./unsymbolized-frames.ts";
export { expandStacks, type FrameNumbers, mergeStacks } from "./call-nodes.ts";
export { checkSymbols } from "./check-symbols.ts";
export { ALL_MAPPING_FLAGS } from "./columns.ts";
export type {
  FunctionColumns,
  LineColumns,
  LocationColumns,
  MappingColumns,
  StacktraceColumns,
  StringColumn,
  Symbols,
} from "./columns.ts";
export { withoutGoShapes } from "./go-names.ts";
export { finish, mix, stableMix } from "./hash.ts";
export { GENERATED_NAME_MARK, isTrampoline, javaIdentity, stableJavaName } from "./java-names.ts";
export { pickSymbols } from "./pick-symbols.ts";
export { PairInterner } from "./pair-interner.ts";
export { PrefixTree } from "./prefix-tree.ts";
export { SlotTable } from "./slot-table.ts";
export { StringInterner } from "./string-interner.ts";
export { copyString, stringAt, viewOf } from "./strings.ts";
export { SymbolsBuilder, withAncestors } from "./symbols-builder.ts";
export { RUNTIME_LIBRARY, splitFile, systemPrefixOf, withSystemBinaries } from "./system-binaries.ts";
