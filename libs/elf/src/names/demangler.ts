/*
 * The demangler of the Firefox Profiler has no limit on its output, and a crafted name of 220 bytes
 * expands to 71 MB. Other names make its parser backtrack for an exponential time. So we give its
 * WebAssembly module a maximum memory and a maximum number of calls, at which it fails quickly.
 * A failure leaves the instance unusable, which is why we call it without the package's wrapper.
 */
import { ByteReader, ByteWriter } from "@hearth/columns";
import { invariant } from "@hearth/errors";

/** The module that {@link createDemangler} needs. The caller reads it, since we do no I/O. */
export const DEMANGLER_FILE = "gecko-profiler-demangle/index_bg.wasm";

/**
 * Demangles a C++ or Rust name. Returns undefined if that takes too much memory or work.
 *
 * @param budget - the module's remaining function calls, shared by several names. Must be positive.
 */
export type Demangler = (name: Uint8Array, budget?: { callsLeft: number }) => string | undefined;

interface Exports {
  readonly memory: { readonly buffer: ArrayBuffer };
  __wbindgen_malloc(sizeBytes: number, alignment: number): number;
  __wbindgen_free(address: number, sizeBytes: number, alignment: number): void;
  demangle_any(address: number, sizeBytes: number): [address: number, sizeBytes: number];
}

/** TypeScript declares this only for browsers. */
declare const WebAssembly: {
  readonly Module: new (bytes: Uint8Array) => object;
  readonly Instance: new (module: object, imports: object) => { readonly exports: Exports };
};

const MODULE_HEADER_BYTES = 8;
const MEMORY_SECTION = 5;
const CODE_SECTION = 10;
/** The pages of 64 KiB that the module may add to its initial memory. */
const HEAP_PAGES = 64;
/** The limit for one name, which takes about 0.2 seconds. */
const MAX_CALLS = 10_000_000;

/**
 * Every function starts with these instructions. They count down the word at address 0, which Rust
 * leaves unused, and trap when it reaches zero.
 */
const COUNT_CALL = Uint8Array.from(
  [
    [0x41, 0, 0x41, 0, 0x28, 2, 0], // i32.const 0, i32.const 0, i32.load
    [0x41, 1, 0x6b, 0x36, 2, 0], // i32.const 1, i32.sub, i32.store
    [0x41, 0, 0x28, 2, 0, 0x45], // i32.const 0, i32.load, i32.eqz
    [0x04, 0x40, 0x00, 0x0b], // if, unreachable, end
  ].flat(),
);

const decoder = new TextDecoder();

/** Compiles the demangler from the contents of {@link DEMANGLER_FILE}, with limits added. */
export function createDemangler(wasm: Uint8Array): Demangler {
  const module = new WebAssembly.Module(withLimits(wasm));
  const imports = { "./index_bg.js": { __wbindgen_init_externref_table() {} } };
  let instance: Exports | undefined;
  return (name, budget = { callsLeft: MAX_CALLS }) => {
    const own = (instance ??= new WebAssembly.Instance(module, imports).exports);
    const maxCalls = Math.min(budget.callsLeft, MAX_CALLS);
    budget.callsLeft -= maxCalls;
    try {
      new DataView(own.memory.buffer).setUint32(0, maxCalls, true);
      const input = own.__wbindgen_malloc(name.length, 1);
      new Uint8Array(own.memory.buffer).set(name, input);
      const [output, sizeBytes] = own.demangle_any(input, name.length);
      const text = decoder.decode(new Uint8Array(own.memory.buffer, output, sizeBytes));
      own.__wbindgen_free(output, sizeBytes, 1);
      budget.callsLeft += new DataView(own.memory.buffer).getUint32(0, true);
      return text;
    } catch {
      instance = undefined;
      return undefined;
    }
  };
}

/** Source: WebAssembly Core Specification, sections 5.3.7 (limits) and 5.5.8 (memories). */
function withLimits(wasm: Uint8Array): Uint8Array {
  const input = new ByteReader(wasm);
  const output = new ByteWriter(wasm.length + 16);
  output.bytes(input.bytes(MODULE_HEADER_BYTES));
  while (!input.isAtEnd) {
    const id = input.integer();
    let contents = input.bytes(input.integer());
    if (id === MEMORY_SECTION) {
      const declared = new ByteReader(contents);
      invariant(declared.integer() === 1 && declared.integer() === 0, "the module has one unlimited memory");
      const initialPages = declared.integer();
      const limited = new ByteWriter();
      // One memory, the flag for "has a maximum", the minimum and the maximum.
      for (const value of [1, 1, initialPages, initialPages + HEAP_PAGES]) limited.integer(value);
      contents = limited.written();
    } else if (id === CODE_SECTION) contents = withCountedCalls(contents);
    output.integer(id);
    output.integer(contents.length);
    output.bytes(contents);
  }
  return output.written();
}

/** Source: WebAssembly Core Specification, section 5.5.13 (code). */
function withCountedCalls(section: Uint8Array): Uint8Array {
  const input = new ByteReader(section);
  const output = new ByteWriter(2 * section.length);
  output.integer(input.integer());
  while (!input.isAtEnd) {
    const code = input.bytes(input.integer());
    // The instructions follow the local variables, which are pairs of a count and a type.
    const locals = new ByteReader(code);
    for (let left = 2 * locals.integer(); left > 0; left--) locals.integer();
    output.integer(code.length + COUNT_CALL.length);
    output.bytes(code.subarray(0, locals.offset));
    output.bytes(COUNT_CALL);
    output.bytes(code.subarray(locals.offset));
  }
  return output.written();
}
