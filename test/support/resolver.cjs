function resolve(path, options) {
  const isSeeded = path === "fast-check" && options.basedir !== __dirname;
  return isSeeded ? `${__dirname}/fast-check.mjs` : options.defaultResolver(path, options);
}

// Jest first tries to load ES modules synchronously, and starts over at every module that depends
// on a top-level `await`. As a result, it parses some files more than 70 times per test file. Jest
// skips these attempts if the resolver has a separate `async` function.
module.exports = { sync: resolve, async: async (path, options) => resolve(path, options) };
