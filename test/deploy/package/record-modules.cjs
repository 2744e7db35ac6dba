// Node preloads this file in every thread of the installed server. It records the modules that they
// load, so that the test can tell which kinds of worker threads have run.
const { appendFileSync } = require("node:fs");
const { registerHooks } = require("node:module");

registerHooks({
  resolve(specifier, context, next) {
    const resolved = next(specifier, context);
    appendFileSync(process.env["LOADED_MODULES_FILE"], `${resolved.url}\n`);
    return resolved;
  },
});
