import { stat } from "node:fs/promises";
import { basename } from "node:path";
import { promisify } from "node:util";
import { brotliCompress, gzip } from "node:zlib";

import { build, stop, type BuildOptions, type Metafile, type Plugin } from "esbuild";

import type { Bundle, Manifest } from "./bundle.ts";

export interface Build extends Bundle {
  /** The modification time in ms of each file that went into the bundle, by absolute path. */
  readonly inputs: ReadonlyMap<string, number>;
}

const ENTRY_POINT = "src/main.tsx";
/**
 * These entry points are built separately. In a joint build, esbuild would move the code that they
 * share with the main script into extra chunks, and the page would need more requests to load.
 */
const SEPARATE_ENTRY_POINTS = ["src/local-profile/worker.ts", "src/operator/operator.tsx"];

const OPTIONS = {
  entryPoints: [ENTRY_POINT],
  outdir: "dist",
  entryNames: "[name]-[hash]",
  loader: { ".woff2": "file", ".svg": "file" },
  target: ["chrome123", "firefox128", "safari17.5"],
  format: "esm",
  charset: "utf8",
  bundle: true,
  splitting: true,
  minify: true,
  metafile: true,
  write: false,
  logLevel: "silent",
  jsx: "automatic",
  jsxImportSource: "preact",
} satisfies BuildOptions;

/**
 * Builds the UI in memory. Both modes produce the same code. Development builds add source maps,
 * and skip Brotli because it is slow.
 */
export async function buildBundle(packageDir: string, mode: "development" | "package"): Promise<Build> {
  const inputs = new Map<string, number>();
  try {
    const options = {
      ...OPTIONS,
      absWorkingDir: packageDir,
      sourcemap: mode === "development",
      plugins: [recordTimes(inputs)],
    };
    // Build the separate entry points first, because the main script needs the worker's file name,
    // which contains a content hash.
    const separate = await build({ ...options, entryPoints: SEPARATE_ENTRY_POINTS, splitting: false });
    const nameLike = (pattern: RegExp): string =>
      separate.outputFiles.map(({ path }) => basename(path)).find((name) => pattern.test(name)) ?? "";
    const operator = {
      operatorScript: nameLike(/^operator-\w+\.js$/u),
      operatorStyle: nameLike(/^operator-\w+\.css$/u),
    };
    const { outputFiles, metafile } = await build({
      ...options,
      define: { WORKER_SCRIPT: JSON.stringify(nameLike(/^worker-\w+\.js$/u)) },
    });
    const files = new Map<string, Uint8Array>();
    for (const { path, contents } of [...outputFiles, ...separate.outputFiles]) {
      const name = basename(path);
      files.set(name, contents);
      if (!/\.(?:js|css)$/u.test(name)) continue;
      files.set(`${name}.gz`, await promisify(gzip)(contents, { level: 9 }));
      if (mode === "package") files.set(`${name}.br`, await promisify(brotliCompress)(contents));
    }
    return { files, manifest: { ...manifestOf(metafile), ...operator }, inputs };
  } finally {
    // Otherwise, esbuild's child process would stay in memory for as long as the server runs.
    await stop();
  }
}

/**
 * Records each file's modification time just before it is first read. If we looked after the build
 * instead, a file that is saved during the build would seem to be in the bundle already.
 */
function recordTimes(times: Map<string, number>): Plugin {
  return {
    name: "record-times",
    setup: (plugin) =>
      plugin.onLoad({ filter: /./, namespace: "file" }, async ({ path }) => {
        if (!times.has(path)) times.set(path, (await stat(path)).mtimeMs);
        return undefined;
      }),
  };
}

function manifestOf({ outputs }: Metafile): Omit<Manifest, `operator${string}`> {
  const paths = Object.keys(outputs);
  const entry = paths.find((path) => outputs[path]?.entryPoint === ENTRY_POINT) ?? "";
  const scripts = new Set([entry]);
  for (const script of scripts) {
    for (const { path, kind } of outputs[script]?.imports ?? [])
      if (kind === "import-statement") scripts.add(path);
  }
  const assetNamed = (prefix: string): string =>
    paths.map((path) => basename(path)).find((name) => name.startsWith(prefix)) ?? "";
  return {
    scripts: [...scripts].map((path) => basename(path)),
    style: basename(outputs[entry]?.cssBundle ?? ""),
    font: assetNamed("archivo-"),
    icon: assetNamed("mark-"),
  };
}
