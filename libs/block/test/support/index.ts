export { readBlockMeta } from "./read-block-meta.ts";
