import { stat } from "node:fs/promises";
import { basename, join, relative } from "node:path";
import { promisify } from "node:util";
import { brotliCompress, gzip } from "node:zlib";
import type { View } from "@hearth/reports/text/address";

import { build, stop, type BuildOptions, type Metafile, type OutputFile, type Plugin } from "esbuild";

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

/** The modules that `app/views.ts` loads on demand. The page preloads that of its own view. */
const VIEW_MODULES: Readonly<Record<View, string | undefined>> = {
  services: undefined,
  service: "src/service/service-view.tsx",
  functions: "src/functions/functions-view.tsx",
  compare: "src/compare/compare-view.tsx",
  file: "src/file/file-view.tsx",
  status: "src/server/server-view.tsx",
};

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
      splitting: true,
      metafile: true,
      plugins: [...options.plugins, keepMainTogether(packageDir)],
      define: { WORKER_SCRIPT: JSON.stringify(nameOf(others.outputFiles, "worker.js")) },
    });
    // The main style sheet includes the styles of everything that is loaded on demand.
    const isUsed = ({ path }: OutputFile): boolean =>
      !path.includes(".css") || basename(path).startsWith("main-");
    const outputs = [...main.outputFiles.filter(isUsed), ...others.outputFiles];
    const files = new Map<string, Uint8Array>();
    for (const { path, contents } of outputs) {
      const name = basename(path);
      files.set(name, contents);
      if (!/\.(?:js|css)$/u.test(name)) continue;
      files.set(`${name}.gz`, await promisify(gzip)(contents, { level: 9 }));
      if (mode === "package") files.set(`${name}.br`, await promisify(brotliCompress)(contents));
    }
    return { files, manifest: manifestOf(outputs, main.metafile), inputs };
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

/**
 * esbuild makes a chunk for each set of entry points that share code, which would cut the main
 * script into dozens of files. To prevent that, every module that is loaded on demand gets a
 * wrapper that also imports the main script. All entry points then share all of it, in one chunk.
 */
function keepMainTogether(packageDir: string): Plugin {
  const namespace = "on-demand";
  return {
    name: "keep-main-together",
    setup: (plugin) => {
      plugin.onResolve({ filter: /^\./ }, ({ kind, path, resolveDir }) =>
        kind === "dynamic-import"
          ? { namespace, path: relative(packageDir, join(resolveDir, path)) }
          : undefined,
      );
      plugin.onLoad({ filter: /./, namespace }, ({ path }) => ({
        contents: `import "./${MAIN}"; export * from ${JSON.stringify(`./${path}`)};`,
        resolveDir: packageDir,
      }));
    },
  };
}

/** Returns the script that contains a module, followed by the scripts that it imports. */
function scriptsFor(module: string | undefined, { outputs }: Metafile): string[] {
  const found = Object.entries(outputs).filter(([, { inputs }]) => module !== undefined && module in inputs);
  const paths = new Set(found.map(([path]) => path));
  for (const path of paths)
    for (const each of outputs[path]!.imports) if (each.kind === "import-statement") paths.add(each.path);
  return [...paths].map((path) => basename(path));
}

function manifestOf(outputs: readonly OutputFile[], metafile: Metafile): Manifest {
  const [script = ""] = scriptsFor(MAIN, metafile);
  const viewScripts = Object.entries(VIEW_MODULES).map(([view, module]) => [
    view,
    scriptsFor(module, metafile).filter((name) => name !== script),
  ]);
  return {
    script,
    viewScripts: Object.fromEntries(viewScripts) as Manifest["viewScripts"],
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
