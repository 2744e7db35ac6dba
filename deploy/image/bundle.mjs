// Bundles the commands and worker threads into `dist/` for the container image. Without a bundle,
// Node spends most of its startup time finding and reading about 2,000 modules. The code is not
// minified, so stack traces and profiles still show the real function names.
import { globSync, readFileSync } from "node:fs";
import { basename, dirname, relative, resolve } from "node:path";

import { packageBundle } from "@hearth/ui";
import { build } from "esbuild";

/**
 * The packages that we leave in `node_modules` instead of bundling them, because they either load
 * their own files by path or are rarely needed.
 */
const EXTERNAL = ["esbuild", "level", "piscina", "@aws-sdk/*", "@azure/*", "google-auth-library"];

/** Matches a path that is relative to the current module, such as a worker thread's entry file. */
const RELATIVE_URL = /new URL\("([^"]+)", import\.meta\.url\)/gu;

/**
 * Returns the name of a worker's bundle. We prefix it with the service name, because two services
 * each have a `merge-worker.ts`.
 */
const bundleName = (path) => `${path.split("/")[1]}-${basename(path, ".ts")}`;

const targetOf = (module, path) => relative(".", resolve(dirname(module), path));

function findWorkers() {
  return globSync("services/*/src/**/*.ts", { exclude: ["**/*.test.ts"] })
    .flatMap((module) =>
      [...readFileSync(module, "utf8").matchAll(RELATIVE_URL)].map(([, path]) => targetOf(module, path)),
    )
    .filter((path) => path.endsWith(".ts"));
}

/** Loads a source file, and rewrites its relative URLs so that they work from inside `dist/`. */
function loadRelocated({ path: module }) {
  const contents = readFileSync(module, "utf8").replaceAll(RELATIVE_URL, (_, path) => {
    const target = targetOf(module, path);
    const url = target.endsWith(".ts") ? `./${bundleName(target)}.js` : `../${target}`;
    return `new URL("${url}", import.meta.url)`;
  });
  return { contents, loader: "ts" };
}

await build({
  entryPoints: [
    { in: "scripts/start.mjs", out: "start" },
    ...findWorkers().map((path) => ({ in: path, out: bundleName(path) })),
  ],
  outdir: "dist",
  bundle: true,
  splitting: true,
  format: "esm",
  platform: "node",
  external: EXTERNAL,
  // Bundled CommonJS packages still call `require` to load Node's built-in modules.
  banner: { js: 'const require = process.getBuiltinModule("module").createRequire(import.meta.url);' },
  plugins: [{ name: "relocate", setup: (plugin) => plugin.onLoad({ filter: /\.ts$/ }, loadRelocated) }],
});

// The image contains neither esbuild nor the sources of the UI, so it needs the finished assets.
await packageBundle();
