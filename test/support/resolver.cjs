// Jest first tries to load ES modules synchronously, and starts over at every module that depends
// on a top-level `await`. As a result, it parses some files more than 70 times per test file. Jest
// skips these attempts if the resolver has a separate `async` function, which is all that this one
// adds.
const resolve = (path, options) => options.defaultResolver(path, options);

module.exports = { sync: resolve, async: async (path, options) => resolve(path, options) };
