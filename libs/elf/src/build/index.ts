export { createDemangler, DEMANGLER_FILE } from "../names/demangler.ts";
export { buildIndex, type BuiltIndex, type IndexOptions } from "./build-index.ts";
