/**
 * Bundles the `hearth` command and its worker threads into `dist/`, and the UI into `ui/dist/`. The
 * image, the npm tarball and the tests all use this bundle. Without it, Node spends most of its
 * startup time finding and reading about 2,000 modules. The server's code loses only its whitespace, so
 * stack traces and profiles still show the real function names. Our packages declare that they have no
 * side effects, so each thread loads only the files that it uses.
 *
 *   node deploy/image/bundle.mjs [--revision COMMIT] [--branch NAME]
 *   node deploy/image/bundle.mjs --for-clone FOLDER
 *
 * The options override what Git says, for builds without a repository. `SOURCE_DATE_EPOCH` does the
 * same for the date. scripts/clone-bundle.mjs uses the second form.
 */
import { spawnSync } from "node:child_process";
import { globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join, relative, resolve, sep } from "node:path";
import { parseArgs } from "node:util";

import { build } from "esbuild";

const ROOT = resolve(import.meta.dirname, "..", "..");

/** The root package depends only on what cannot be bundled: native code and WebAssembly. */
const UNBUNDLED = Object.keys(JSON.parse(readFileSync(join(ROOT, "package.json"), "utf8")).dependencies);

/** Matches a path that is relative to the current module, such as a worker thread's entry file. */
const RELATIVE_URL = /new URL\(\s*"([^"]+)",\s*import\.meta\.url,?\s*\)/gu;
const COMMENT_LINE = /^\s*(?:\/\/|\/?\*).*$/gmu;

/** Code names these files only to find out where it is installed, so they need not be shipped. */
const LANDMARKS = new Set(["package.json", "scripts/start.mjs", "ui/package.json"]);

/**
 * The CommonJS packages that are loaded with `import()`. Node provides their named exports, but a
 * bundle would have only the default export, so we put an ES module in front of each.
 */
const IMPORTED_COMMONJS = /^(?:@aws-sdk\/credential-provider-node|https-proxy-agent|undici)$/;

/** Fastify loads these only for features that we don't use. V8 would keep their text in memory. */
const UNUSED_BY_FASTIFY = [
  "@fastify/ajv-compiler",
  "@fastify/fast-json-stringify-compiler",
  "light-my-request",
  "pino",
];

if (import.meta.main) {
  const text = { type: "string" };
  const { values } = parseArgs({ options: { revision: text, branch: text, "for-clone": text } });
  await (values["for-clone"] === undefined ? bundle(ROOT, values) : bundleForClone(values["for-clone"]));
}

/** Writes both bundles below `outRoot`, and returns the paths of all files that went into them. */
export async function bundle(outRoot, { revision, branch } = {}) {
  const { thisBuild } = await import("@hearth/config");
  const { packageBundle } = await import("@hearth/ui");
  const outdir = join(outRoot, "dist");
  rmSync(outdir, { recursive: true, force: true });
  const facts = {
    ...thisBuild,
    revision: revision || thisBuild.revision,
    branch: branch || thisBuild.branch,
    buildDate: commitDate(),
  };
  const inputs = await buildServer({ in: "scripts/start.mjs", out: "start" }, "..", {
    outdir,
    metafile: true,
    define: { BUNDLED_BUILD: JSON.stringify(facts) },
  });
  expectNamedExports(inputs);
  const uiInputs = await packageBundle(join(outRoot, "ui", "dist"));
  return [...Object.keys(inputs).map((path) => join(ROOT, path)), ...uiInputs];
}

/**
 * Writes the bundle that a clone runs. Like the sources, it asks Git for its revision, and builds
 * the UI when somebody opens it. Its source maps take effect with `--enable-source-maps`.
 */
async function bundleForClone(outdir) {
  await buildServer({ in: "cli/src/dispatch.ts", out: "dispatch" }, relative(outdir, ROOT), {
    outdir,
    sourcemap: true,
    sourcesContent: false,
    logLevel: "silent",
  });
}

/**
 * Builds the threads apart from the main program. In a common build, a thread would load whatever
 * the main program uses of the files that they share, and all that this imports.
 *
 * @param pathToRoot - leads from the bundle's folder to the one with Hearth's package.json.
 * @returns the files that went into the bundle, as esbuild describes them.
 */
async function buildServer(main, pathToRoot, options) {
  const threads = findWorkers().map((path) => ({ in: path, out: bundleName(path) }));
  const builds = await Promise.all(
    [[main], threads].map((entryPoints) => buildPart(pathToRoot, { ...options, entryPoints })),
  );
  mkdirSync(options.outdir, { recursive: true });
  for (const { outputFiles, metafile } of builds)
    for (const { path, text } of outputFiles)
      writeFileSync(path, withAsciiComments(text) + sourcesComment(path, metafile));
  return Object.assign({}, ...builds.map(({ metafile }) => metafile?.inputs));
}

/** Names our sources at the end of a file without a source map, for those who read a stack trace. */
function sourcesComment(path, metafile) {
  const { inputs = {} } = metafile?.outputs[relative(ROOT, path).replaceAll(sep, "/")] ?? {};
  return Object.entries(inputs)
    .filter(([source, { bytesInOutput }]) => bytesInOutput > 0 && !source.includes("node_modules/"))
    .map(([source]) => `// ${source}\n`)
    .join("");
}

/** V8 keeps the text of each file, at two bytes per character if one character needs them. */
function withAsciiComments(code) {
  return code.replaceAll(/(?:^ *(?:\/\/|[/(]?\*)| \/\/ ).*\P{ASCII}.*$/gmu, (line) =>
    line.replaceAll(/\P{ASCII}/gu, "?"),
  );
}

function buildPart(pathToRoot, options) {
  const relocate = ({ path }) => loadRelocated(path, pathToRoot.replaceAll(sep, "/"));
  return build({
    ...options,
    absWorkingDir: ROOT,
    write: false,
    bundle: true,
    splitting: true,
    format: "esm",
    // V8 keeps the text of all code in memory, and a quarter of it would be indentation.
    minifyWhitespace: true,
    lineLimit: 100,
    platform: "node",
    // Only a clone loads the last two, in order to build the UI and the server from their sources.
    external: [...UNBUNDLED, ...UNUSED_BY_FASTIFY, "esbuild", "./clone-bundle.mjs"],
    // Bundled CommonJS packages still call `require` to load Node's built-in modules.
    banner: { js: 'const require = process.getBuiltinModule?.("module").createRequire(import.meta.url);' },
    plugins: [
      { name: "relocate", setup: (plugin) => plugin.onLoad({ filter: /\.ts$/ }, relocate) },
      { name: "named-exports", setup: addNamedExports },
      { name: "english-only", setup: keepEnglishOfZod },
    ],
  });
}

/** Zod's messages in other languages are larger than the rest of it. */
function keepEnglishOfZod(plugin) {
  plugin.onLoad({ filter: /zod.v4.locales.index\.js$/ }, ({ path }) => ({
    contents: 'export { default as en } from "./en.js";',
    resolveDir: dirname(path),
  }));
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
function expectNamedExports(inputs) {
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
  const modules = globSync(["cli/src/**/*.ts", "{libs,services,services/addons}/*/src/**/*.ts"], {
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
  return `thread-${path.replaceAll(/^(?:libs|services\/addons|services)\/|src\/|\.ts$/gu, "").replaceAll("/", "-")}`;
}

/** Loads a source file, and rewrites its relative URLs so that they work from inside the bundle. */
function loadRelocated(module, pathToRoot) {
  const source = readFileSync(module, "utf8");
  if (!source.includes("import.meta.url")) return undefined;
  const contents = codeOf(module).replaceAll(RELATIVE_URL, (_, path) => {
    const target = targetOf(module, path);
    if (!target.endsWith(".ts") && !LANDMARKS.has(target))
      throw new Error(`${target} would be missing from the bundle; import it instead of reading it`);
    const url = target.endsWith(".ts") ? `./${bundleName(target)}.js` : `${pathToRoot}/${target}`;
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
