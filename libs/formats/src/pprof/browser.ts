// The entry point for browsers. The other exports need Node's zlib or Buffer.
export { decodePprof } from "./decode-pprof.ts";
export { recognizeSignature as recognizeForeignFormat, type ForeignFormat } from "./foreign-format.ts";
export { UNKNOWN } from "./pprof-profile.ts";
