import { stat } from "node:fs/promises";
import { basename } from "node:path";
import { promisify } from "node:util";
import { brotliCompress, gzip } from "node:zlib";

import { build, stop, type BuildOptions, type OutputFile, type Plugin } from "esbuild";

import type { Bundle, Manifest } from "./bundle.ts";

export interface Build extends Bundle {
  /** The modification time in ms of each file that went into the bundle, by absolute path. */
  readonly inputs: ReadonlyMap<string, number>;
}

const MAIN = "src/main.tsx";
const OTHER_ENTRY_POINTS = [
  "src/local-profile/worker.ts",
  "src/operator/operator.tsx",
  "src/styles/mark.svg",
];

const OPTIONS = {
  outdir: "dist",
  entryNames: "[name]-[hash]",
  loader: { ".woff2": "file", ".svg": "copy" },
  target: ["chrome123", "firefox128", "safari17.5"],
  format: "esm",
  charset: "utf8",
  bundle: true,
  minify: true,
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
    // Build the main script last, because it needs the worker's file name, which contains a hash.
    const others = await build({ ...options, entryPoints: OTHER_ENTRY_POINTS });
    const main = await build({
      ...options,
      entryPoints: [MAIN],
      define: { WORKER_SCRIPT: JSON.stringify(nameOf(others.outputFiles, "worker.js")) },
    });
    const outputs = [...main.outputFiles, ...others.outputFiles];
    const files = new Map<string, Uint8Array>();
    for (const { path, contents } of outputs) {
      const name = basename(path);
      files.set(name, contents);
      if (!/\.(?:js|css)$/u.test(name)) continue;
      files.set(`${name}.gz`, await promisify(gzip)(contents, { level: 9 }));
      if (mode === "package") files.set(`${name}.br`, await promisify(brotliCompress)(contents));
    }
    return { files, manifest: manifestOf(outputs), inputs };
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

function manifestOf(outputs: readonly OutputFile[]): Manifest {
  return {
    script: nameOf(outputs, "main.js"),
    style: nameOf(outputs, "main.css"),
    font: nameOf(outputs, "archivo.woff2"),
    icon: nameOf(outputs, "mark.svg"),
    operatorScript: nameOf(outputs, "operator.js"),
    operatorStyle: nameOf(outputs, "operator.css"),
  };
}

/** Returns the full name of the output that is called `plainName` without its hash. */
function nameOf(outputs: readonly OutputFile[], plainName: string): string {
  const names = outputs.map(({ path }) => basename(path));
  return names.find((name) => name.replace(/-\w+\./u, ".") === plainName) ?? "";
}
