import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

import { sourceFacts, type SourceFacts } from "./source-facts.ts";

export interface Package {
  /** The package name without the `@hearth/` scope, such as `block`. */
  readonly name: string;
  /** The package's directory relative to the repository root, such as `libs/block`. */
  readonly folder: string;
  readonly kind: "lib" | "service" | "ui" | "cli";
  /** The subpaths that package.json exports, such as `.` and `./deletions`. */
  readonly entries: readonly string[];
  readonly dependencies: readonly string[];
  readonly devDependencies: readonly string[];
  readonly files: readonly SourceFile[];
}

export interface SourceFile extends SourceFacts {
  /** Path from the repository root, such as `libs/block/src/index.ts`. */
  readonly path: string;
  readonly isTest: boolean;
}

interface Manifest {
  readonly name: string;
  readonly exports?: Readonly<Record<string, unknown>>;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
}

/**
 * A package's dependency versions, both as declared in its package.json and as recorded in the lock
 * file. `npm ci` fails if the two disagree.
 */
export interface Declared {
  readonly folder: string;
  readonly manifest: Readonly<Record<string, string>>;
  readonly lock: Readonly<Record<string, string>>;
}

const GENERATED = "libs/proto/src/gen";
const ADDONS = "services/addons";

export function readPackages(root: string): Package[] {
  return packageFolders(root).map(({ folder, kind }) => {
    const manifest = readManifest(root, folder);
    return {
      name: manifest.name.replace("@hearth/", ""),
      folder,
      kind,
      entries: Object.keys(manifest.exports ?? {}),
      dependencies: Object.keys(manifest.dependencies ?? {}),
      devDependencies: Object.keys(manifest.devDependencies ?? {}),
      files: sourceFiles(root, folder),
    };
  });
}

export function readDeclared(root: string): Declared[] {
  const lock = readJson(join(root, "package-lock.json")) as { packages: Record<string, Manifest> };
  return packageFolders(root).map(({ folder }) => ({
    folder,
    manifest: allDependencies(readManifest(root, folder)),
    lock: allDependencies(lock.packages[folder]),
  }));
}

function packageFolders(root: string): { folder: string; kind: Package["kind"] }[] {
  const under = (parent: string, kind: Package["kind"]): { folder: string; kind: Package["kind"] }[] =>
    readdirSync(join(root, parent), { withFileTypes: true })
      .filter((entry) => entry.isDirectory())
      .map((entry) => ({ folder: `${parent}/${entry.name}`, kind }));
  return [
    ...under("libs", "lib"),
    ...under("services", "service").filter(({ folder }) => folder !== ADDONS),
    ...under(ADDONS, "service"),
    { folder: "ui", kind: "ui" },
    { folder: "cli", kind: "cli" },
  ];
}

/** Reads all of a package's source and test files, skipping generated code. */
function sourceFiles(root: string, folder: string): SourceFile[] {
  return ["src", "test"]
    .map((part) => `${folder}/${part}`)
    .filter((part) => existsSync(join(root, part)))
    .flatMap((part) =>
      readdirSync(join(root, part), { recursive: true, encoding: "utf8" }).map((name) => `${part}/${name}`),
    )
    .filter((path) => /\.tsx?$/u.test(path) && !path.startsWith(GENERATED))
    .sort()
    .map((path) => ({
      path,
      isTest: path.startsWith(`${folder}/test/`) || path.endsWith(".test.ts"),
      ...sourceFacts(readFileSync(join(root, path), "utf8"), { tsx: path.endsWith(".tsx") }),
    }));
}

function readManifest(root: string, folder: string): Manifest {
  return readJson(join(root, folder, "package.json")) as Manifest;
}

function allDependencies(manifest: Manifest | undefined): Record<string, string> {
  return { ...manifest?.dependencies, ...manifest?.devDependencies };
}

function readJson(path: string): unknown {
  return JSON.parse(readFileSync(path, "utf8"));
}
