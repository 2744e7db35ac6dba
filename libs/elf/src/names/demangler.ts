/*
 * The demangler of the Firefox Profiler has no limit on its output, and a crafted name of 220 bytes
 * expands to 71 MB. So we give its WebAssembly module a maximum memory, at which it fails quickly.
 * A failure leaves the instance unusable, which is why we call it without the package's wrapper.
 */
import { ByteReader, ByteWriter } from "@hearth/columns";
import { invariant } from "@hearth/errors";

/** The module that {@link createDemangler} needs. The caller reads it, since we do no I/O. */
export const DEMANGLER_FILE = "gecko-profiler-demangle/index_bg.wasm";

/** Demangles a C++ or Rust name. Returns undefined if that takes too much memory. */
export type Demangler = (name: Uint8Array) => string | undefined;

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
/** The pages of 64 KiB that the module may add to its initial memory. */
const HEAP_PAGES = 64;

const decoder = new TextDecoder();

export function createDemangler(wasm: Uint8Array): Demangler {
  const module = new WebAssembly.Module(withMaximumMemory(wasm));
  const imports = { "./index_bg.js": { __wbindgen_init_externref_table() {} } };
  let instance: Exports | undefined;
  return (name) => {
    const own = (instance ??= new WebAssembly.Instance(module, imports).exports);
    try {
      const input = own.__wbindgen_malloc(name.length, 1);
      new Uint8Array(own.memory.buffer).set(name, input);
      const [output, sizeBytes] = own.demangle_any(input, name.length);
      const text = decoder.decode(new Uint8Array(own.memory.buffer, output, sizeBytes));
      own.__wbindgen_free(output, sizeBytes, 1);
      return text;
    } catch {
      instance = undefined;
      return undefined;
    }
  };
}

/** Source: WebAssembly Core Specification, sections 5.3.7 (limits) and 5.5.8 (memories). */
function withMaximumMemory(wasm: Uint8Array): Uint8Array {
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
      for (const value of [1, 1, initialPages, initialPages + HEAP_PAGES]) limited.integer(value);
      contents = limited.written();
    }
    output.integer(id);
    output.integer(contents.length);
    output.bytes(contents);
  }
  return output.written();
}
