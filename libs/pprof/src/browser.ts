// The entry point for browsers. The other exports need Node's zlib or Buffer.
export { decodePprof } from "./decode-pprof.ts";
export { UNKNOWN } from "./pprof-profile.ts";
