/**
 * Bundles the `hearth` command and its worker threads into `dist/`, and the UI into `ui/dist/`. The
 * image, the npm tarball and the tests all use this bundle. Without it, Node spends most of its
 * startup time finding and reading about 2,000 modules. The server's code is not minified, so stack
 * traces and profiles still show the real function names.
 *
 *   node deploy/image/bundle.mjs [--revision COMMIT] [--branch NAME]
 *
 * The options override what Git says, for builds without a repository. `SOURCE_DATE_EPOCH` does the
 * same for the date.
 */
import { spawnSync } from "node:child_process";
import { globSync, readFileSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join, relative, resolve } from "node:path";
import { parseArgs } from "node:util";

import { thisBuild } from "@hearth/config";
import { packageBundle } from "@hearth/ui";
import { build } from "esbuild";

const ROOT = resolve(import.meta.dirname, "..", "..");

/** These packages cannot be bundled: one is native code, and the other starts threads by path. */
export const UNBUNDLED = ["classic-level", "piscina"];

/** Matches a path that is relative to the current module, such as a worker thread's entry file. */
const RELATIVE_URL = /new URL\(\s*"([^"]+)",\s*import\.meta\.url,?\s*\)/gu;
const COMMENT_LINE = /^\s*(?:\/\/|\/?\*).*$/gmu;

/** Code names these files only to find out where it is installed, so they need not be shipped. */
const LANDMARKS = new Set(["package.json", "scripts/start.mjs", "ui/package.json"]);

/**
 * The CommonJS packages that are loaded with `import()`. Node provides their named exports, but a
 * bundle would have only the default export, so we put an ES module in front of each.
 */
const IMPORTED_COMMONJS = /^(?:@aws-sdk\/credential-provider-node|https-proxy-agent)$/;

if (import.meta.main) {
  const { values } = parseArgs({ options: { revision: { type: "string" }, branch: { type: "string" } } });
  await bundle(ROOT, values);
}

/** Writes both bundles below `outRoot`, and returns the paths of all files that went into them. */
export async function bundle(outRoot, { revision, branch } = {}) {
  const outdir = join(outRoot, "dist");
  rmSync(outdir, { recursive: true, force: true });
  const facts = {
    ...thisBuild,
    revision: revision || thisBuild.revision,
    branch: branch || thisBuild.branch,
    buildDate: commitDate(),
  };
  const { metafile } = await build({
    absWorkingDir: ROOT,
    entryPoints: [
      { in: "scripts/start.mjs", out: "start" },
      ...findWorkers().map((path) => ({ in: path, out: bundleName(path) })),
    ],
    outdir,
    bundle: true,
    splitting: true,
    format: "esm",
    platform: "node",
    metafile: true,
    // Only a clone loads esbuild, in order to build the UI from its sources.
    external: [...UNBUNDLED, "esbuild"],
    define: { BUNDLED_BUILD: JSON.stringify(facts) },
    // Bundled CommonJS packages still call `require` to load Node's built-in modules.
    banner: { js: 'const require = process.getBuiltinModule?.("module").createRequire(import.meta.url);' },
    plugins: [
      { name: "relocate", setup: (plugin) => plugin.onLoad({ filter: /\.ts$/ }, loadRelocated) },
      { name: "named-exports", setup: addNamedExports },
    ],
  });
  expectNamedExports(metafile);
  const uiInputs = await packageBundle(join(outRoot, "ui", "dist"));
  return [...Object.keys(metafile.inputs).map((path) => join(ROOT, path)), ...uiInputs];
}

function addNamedExports(plugin) {
  plugin.onResolve({ filter: IMPORTED_COMMONJS }, ({ kind, path, importer }) =>
    kind === "dynamic-import"
      ? { namespace: "named-exports", path: relative(ROOT, createRequire(importer).resolve(path)) }
      : undefined,
  );
  plugin.onLoad({ filter: /./, namespace: "named-exports" }, async ({ path }) => {
    const names = Object.keys(await import(join(ROOT, path))).filter((name) => /^\w+$/u.test(name));
    return { contents: `export { ${names.join(", ")} } from "./${path}";`, resolveDir: ROOT };
  });
}

/** Fails the build, because code that misses an export would fail only when it runs. */
function expectNamedExports({ inputs }) {
  const problems = Object.entries(inputs).flatMap(([importer, { imports }]) =>
    imports
      .filter(({ kind, path }) => kind === "dynamic-import" && inputs[path]?.format === "cjs")
      .map(({ path }) => `\n  ${importer} imports ${path}`),
  );
  if (problems.length > 0) throw new Error(`add these packages to IMPORTED_COMMONJS:${problems.join("")}`);
}

/** We use the time of the commit rather than of the build, so that a build can be reproduced. */
function commitDate() {
  const seconds =
    process.env["SOURCE_DATE_EPOCH"] ||
    spawnSync("git", ["log", "-1", "--format=%ct"], { cwd: ROOT, encoding: "utf8" }).stdout?.trim();
  return seconds ? new Date(Number(seconds) * 1000).toISOString().replace(".000", "") : "";
}

function findWorkers() {
  const modules = globSync(["cli/src/**/*.ts", "{libs,services}/*/src/**/*.ts"], {
    cwd: ROOT,
    exclude: ["**/*.test.ts"],
  });
  const targets = modules.flatMap((module) =>
    [...codeOf(join(ROOT, module)).matchAll(RELATIVE_URL)].map(([, path]) => targetOf(module, path)),
  );
  return [...new Set(targets)].filter((path) => path.endsWith(".ts")).sort();
}

/** Returns the name of a worker's bundle, which includes its folders in order to be unique. */
function bundleName(path) {
  return `thread-${path.replaceAll(/^(?:libs|services)\/|src\/|\.ts$/gu, "").replaceAll("/", "-")}`;
}

/** Loads a source file, and rewrites its relative URLs so that they work from inside `dist/`. */
function loadRelocated({ path: module }) {
  const source = readFileSync(module, "utf8");
  if (!source.includes("import.meta.url")) return undefined;
  const contents = codeOf(module).replaceAll(RELATIVE_URL, (_, path) => {
    const target = targetOf(module, path);
    if (!target.endsWith(".ts") && !LANDMARKS.has(target))
      throw new Error(`${target} would be missing from the bundle; import it instead of reading it`);
    const url = target.endsWith(".ts") ? `./${bundleName(target)}.js` : `../${target}`;
    return `new URL("${url}", import.meta.url)`;
  });
  return { contents, loader: "ts" };
}

/** Reads a source file without the URLs in its comments, which are only examples. */
function codeOf(module) {
  return readFileSync(module, "utf8").replaceAll(COMMENT_LINE, (line) => line.replaceAll(RELATIVE_URL, ""));
}

function targetOf(module, path) {
  return relative(ROOT, resolve(ROOT, dirname(module), path));
}
