import { existsSync, statSync } from "node:fs";
import { mkdir, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

import type { Bundle, Manifest } from "./bundle.ts";

const PACKAGE_DIR = dirname(fileURLToPath(new URL("../../package.json", import.meta.url)));
const MANIFEST = "manifest.json";

/**
 * Loads the bundle on first use, so that a server whose UI nobody opens spends no time or memory on
 * it. In a source checkout, the loader builds the bundle from `src/`. In the image and the npm
 * package, which have no sources, it reads the prebuilt bundle from `dist/`.
 */
export class BundleLoader {
  readonly #packageDir: string;
  #bundle: Bundle | undefined;
  #loading: Promise<Bundle> | undefined;
  /** The modification time of each source file at the last build, by path. */
  #inputs: ReadonlyMap<string, number> = new Map();

  constructor(packageDir = PACKAGE_DIR) {
    this.#packageDir = packageDir;
  }

  /** Returns the bundle without checking the sources for changes. */
  async current(): Promise<Bundle> {
    return this.#bundle ?? this.latest();
  }

  /** Returns the bundle, and first rebuilds it if a source file has changed. */
  latest(): Promise<Bundle> {
    this.#loading ??= this.#load().finally(() => (this.#loading = undefined));
    return this.#loading;
  }

  async #load(): Promise<Bundle> {
    if (this.#bundle && areUnchanged(this.#inputs)) return this.#bundle;
    const hasSources = existsSync(join(this.#packageDir, "src"));
    this.#bundle = await (hasSources ? this.#build() : readBundle(join(this.#packageDir, "dist")));
    return this.#bundle;
  }

  async #build(): Promise<Bundle> {
    const { buildBundle } = await import("./build.ts");
    const build = await buildBundle(this.#packageDir, "development");
    this.#inputs = build.inputs;
    return build;
  }
}

/**
 * Builds the UI for the image or the npm package, and replaces the contents of `outDir` with it.
 *
 * @returns the paths of the files that went into the bundle.
 */
export async function packageBundle(outDir: string): Promise<string[]> {
  const { buildBundle } = await import("./build.ts");
  const { files, manifest, inputs } = await buildBundle(PACKAGE_DIR, "package");
  await rm(outDir, { recursive: true, force: true });
  await mkdir(outDir, { recursive: true });
  for (const [name, contents] of files) await writeFile(join(outDir, name), contents);
  await writeFile(join(outDir, MANIFEST), JSON.stringify(manifest));
  return [...inputs.keys()];
}

async function readBundle(dir: string): Promise<Bundle> {
  const files = new Map<string, Uint8Array>();
  for (const name of await readdir(dir))
    if (name !== MANIFEST) files.set(name, await readFile(join(dir, name)));
  return { files, manifest: JSON.parse(await readFile(join(dir, MANIFEST), "utf8")) as Manifest };
}

/** Checking a few hundred files synchronously takes less CPU time than using the thread pool. */
function areUnchanged(times: ReadonlyMap<string, number>): boolean {
  return [...times].every(([path, timeMs]) => statSync(path, { throwIfNoEntry: false })?.mtimeMs === timeMs);
}
