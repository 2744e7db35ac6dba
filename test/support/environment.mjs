// Jest runs each test file in a VM context, where every access to a global such as `Math` calls
// into C++ and cannot be optimized. That makes numeric code several times slower. This environment
// shadows the standard globals with ordinary variables, which V8 resolves at compile time.
import { runInContext } from "node:vm";

import { TestEnvironment } from "jest-environment-node";

import { cacheCompiledCode } from "./code-cache.mjs";

cacheCompiledCode();

const BUILT_INS = `
  Array, ArrayBuffer, BigInt, BigInt64Array, BigUint64Array, Boolean, Buffer, DataView, Float64Array,
  Int32Array, JSON, Map, Math, Number, Object, Promise, Reflect, Set, String, Symbol, Uint16Array,
  Uint32Array, Uint8Array`;

export default class Environment extends TestEnvironment {
  async setup() {
    await super.setup();
    runInContext(`const { ${BUILT_INS} } = globalThis;`, this.getVmContext());
    // Fastify searches `require.cache` for the name of every plugin that has none. Jest's imitation
    // of that cache is so slow that the search takes longer than the rest of a server's start.
    runInContext('Function.prototype[Symbol.for("fastify.display-name")] = "plugin";', this.getVmContext());
  }
}
