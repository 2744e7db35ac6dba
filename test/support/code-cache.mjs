// Jest compiles every module again for each test file, which is a third of the time that the file
// needs to load. It has no option for V8's code cache, so we add the cache to the two functions
// that it compiles with. Each test file still gets its own instance of every module.
import vm from "node:vm";

/** Holds the latest source and code of each file, until Jest restarts the worker. */
const compiled = new Map();

export function cacheCompiledCode() {
  vm.SourceTextModule = new Proxy(vm.SourceTextModule, { construct: compileModule });
  vm.compileFunction = new Proxy(vm.compileFunction, { apply: compileCommonJs });
}

function compileModule(Module, [source, options = {}]) {
  const cachedData = codeOf(options.identifier, source);
  try {
    if (cachedData) return new Module(source, { ...options, cachedData });
  } catch (error) {
    // V8 rejects the code if a test has changed one of its flags since.
    if (error.code !== "ERR_VM_MODULE_CACHED_DATA_REJECTED") throw error;
  }
  const module = new Module(source, options);
  compiled.set(options.identifier, { source, code: module.createCachedData() });
  return module;
}

function compileCommonJs(compile, _this, [source, parameters, options = {}]) {
  const cachedData = codeOf(options.filename, source);
  const result = compile(source, parameters, { ...options, cachedData, produceCachedData: !cachedData });
  if (result.cachedDataProduced) compiled.set(options.filename, { source, code: result.cachedData });
  if (result.cachedDataRejected) compiled.delete(options.filename);
  return result;
}

function codeOf(path, source) {
  const entry = compiled.get(path);
  return entry?.source === source ? entry.code : undefined;
}
