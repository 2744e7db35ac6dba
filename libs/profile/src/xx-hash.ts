import xxhash from "xxhash-wasm";

const api = await xxhash();

/**
 * Computes xxHash64, a fast, non-cryptographic hash. Its results must never change, because stored
 * fingerprints and profile IDs depend on them.
 */
export function xxHash64(bytes: Uint8Array, seed = 0n): bigint {
  return api.h64Raw(bytes, seed);
}
