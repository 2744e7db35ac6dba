/*
 * Finds a profile's file in a repository. A profile has the path on the machine that built or ran
 * the program, and does not say where in that path the repository starts, so we compare the ends of
 * paths. The sender chooses the path, so it is only ever compared, and never opened.
 */

export interface ProfiledFile {
  /** The path in the profile. */
  readonly localPath: string;
  /** The service's folder in the repository, or "". */
  readonly rootPath: string;
  readonly functionName: string;
}

/** The maximum number of paths to try for a file. Each path costs a request to GitHub. */
const MAX_CANDIDATES = 12;

/** Only these files are read, so that a profile cannot name a file with settings or secrets. */
const SOURCE_EXTENSIONS = new Set(
  `asm c cc cjs clj cpp cs cts cu cxx dart erb erl ex exs fs go groovy h hh hpp hs java jl js jsx kt lua m
  mjs ml mm mts php pl pm py pyx rake rb rs s scala svelte swift ts tsx vb vue zig`.split(/\s+/u),
);

/** Matches a folder that holds installed packages or a standard library, or is a Go module. */
const INSTALLATION = /^(?:node_modules|(?:site|dist)-packages|\.cargo|python\d\.\d+t?)$|@v\d/u;
const RUNTIME_PATH = /^(?:node:|\$GOROOT\/|\/rustc\/|\/usr\/(?:local|lib)\/go[\d.-]*\/)/u;

const GO_MODULE_CACHE = "/pkg/mod/";
const GO_MODULE_FILE = /^([^@]+)@(v\d[^/]*)\/(.+)$/s;

export function isSourceFile(path: string): boolean {
  const dot = path.lastIndexOf(".");
  return dot > 0 && SOURCE_EXTENSIONS.has(path.slice(dot + 1).toLowerCase());
}

export function isAbsolute(path: string): boolean {
  return /^(?:[/\\]|\w+:)/u.test(path);
}

/** Splits a path or a file URL into its folders and its name. Drops all up to the last `..`. */
export function segmentsOf(path: string): string[] {
  const all = fromFileUrl(path)
    .split(/[/\\]/u)
    .filter((segment) => segment !== "" && segment !== ".");
  return all.slice(all.lastIndexOf("..") + 1);
}

/** Splits the path of a file in a downloaded Go module. Returns undefined for any other file. */
export function goModuleFile(
  localPath: string,
): { module: string; version: string; path: string } | undefined {
  if (!/\.(?:go|s)$/.test(localPath)) return undefined;
  const whole = localPath.replaceAll("\\", "/");
  // After `-trimpath`, a path starts with its module.
  const cache = whole.lastIndexOf(GO_MODULE_CACHE, whole.lastIndexOf("@v"));
  const inCache = cache < 0 ? whole : whole.slice(cache + GO_MODULE_CACHE.length);
  const [, escaped, version = "", path = ""] = GO_MODULE_FILE.exec(inCache) ?? [];
  // The cache writes a capital letter such as `X` as `!x`.
  const module = escaped?.replaceAll(/!(.)/gu, (_, letter: string) => letter.toUpperCase());
  return module === undefined ? undefined : { module, version, path };
}

/**
 * Returns the folders of a Go module inside a repository, or undefined if the module's path lacks
 * the repository's name. Only that name is compared, because many modules have a host of their own.
 *
 * @param repository - a name such as `acme/shop`.
 */
export function foldersOfModule(module: string, repository: string): string[] | undefined {
  const segments = module.split("/");
  const index = segments.lastIndexOf(repository.split("/").at(-1)!);
  // On these hosts, the second segment is the owner, whose other repositories may be dependencies.
  const isOwner = index === 1 && /^(?:github\.com|gitlab\.com|bitbucket\.org)$/u.test(segments[0]!);
  return index < 0 || isOwner ? undefined : segments.slice(index + 1);
}

/**
 * Finds a file in a checkout. A downloaded Go module may be a dependency or the program itself, so
 * the checkout's `go.mod` decides whether its file of the same name is meant.
 *
 * @param paths - see {@link matchPaths}. They must include the files named `go.mod`.
 * @param read - returns the text of one of the `paths`.
 */
export async function findInCheckout(
  file: Omit<ProfiledFile, "functionName">,
  paths: readonly string[],
  read: (path: string) => Promise<string>,
): Promise<string[]> {
  const wanted = goModuleFile(file.localPath);
  if (!wanted) return matchPaths(file, paths);
  const found = [];
  for (const path of paths.filter((each) => `/${each}`.endsWith(`/${wanted.path}`))) {
    const folder = path.slice(0, -wanted.path.length);
    const goMod = paths.includes(`${folder}go.mod`)
      ? await read(`${folder}go.mod`).catch(() => "")
      : undefined;
    const declared = /^module[ \t]+"?([^\s"]+)/mu.exec(goMod ?? "")?.[1] ?? "";
    // Without a `go.mod`, the module is vendored, or the checkout is older than Go's modules.
    const isModule =
      goMod === undefined
        ? `/${folder}`.endsWith(`/${wanted.module}/`) || (folder === "" && path.includes("/"))
        : `/${withoutMajorVersion(wanted.module)}`.endsWith(`/${withoutMajorVersion(declared)}`);
    if (isModule) found.push(path);
  }
  return found;
}

/**
 * Finds a file among the paths of a checkout, by its name and folders alone.
 *
 * @param paths - relative to the checkout, with forward slashes.
 * @returns the source files that share the longest end with it. If there are several, we cannot
 *   tell which one ran.
 */
function matchPaths(file: Omit<ProfiledFile, "functionName">, paths: readonly string[]): string[] {
  const wanted = segmentsOf(file.localPath);
  const name = wanted.at(-1) ?? "";
  if (!isSourceFile(name)) return [];
  const root = segmentsOf(file.rootPath);
  const minShared = dependencyDepth(file.localPath);
  const scoreOf = (path: string): number => {
    const segments = path.split("/");
    let shared = 0;
    while (shared < segments.length && segments.at(-1 - shared) === wanted.at(-1 - shared)) shared++;
    const isInRoot = root.every((folder, index) => segments[index] === folder);
    const isWhole = isInRoot && shared >= segments.length - root.length;
    // A matching name is enough for an absolute path, because a container image may have any folder
    // as `/app`. It is not for a relative one: `net/http/server.go` is not `api/server.go`.
    const matchesNameOnly = shared === 1 && wanted.length > 1 && !isAbsolute(file.localPath) && !isWhole;
    if (shared === 0 || shared < minShared || matchesNameOnly) return 0;
    // A checkout may contain installed packages too, whose files must not match by name alone.
    if (shared < dependencyDepth(path)) return 0;
    // The number of shared segments decides. `isInRoot` and `isWhole` only break ties.
    return 4 * shared + 2 * Number(isInRoot) + Number(isWhole);
  };
  const byScore = Map.groupBy(new Set(paths.filter((path) => path.endsWith(name))), scoreOf);
  return byScore.get(Math.max(1, ...byScore.keys())) ?? [];
}

/**
 * Returns the paths that a file may have in a repository whose files cannot be listed, the longest
 * first. A dependency's file has none.
 */
export function candidatePaths({ localPath, rootPath, functionName }: ProfiledFile): string[] {
  if (dependencyDepth(localPath) > 0) return [];
  const segments = segmentsOf(localPath).slice(-MAX_CANDIDATES);
  const paths =
    javaPaths(localPath.replaceAll("\\", "/"), functionName) ??
    segments.map((_, start) => segments.slice(start).join("/"));
  const root = rootPath.split("/").filter((folder) => folder !== "" && folder !== ".");
  return paths.map((path) => [...root, path].join("/"));
}

/**
 * Returns how many segments at the end of a path identify a dependency's file, or 0 for any other
 * file. It must not be mistaken for a file of the same name in the repository.
 */
function dependencyDepth(path: string): number {
  const segments = segmentsOf(path);
  if (RUNTIME_PATH.test(path)) return segments.length;
  const index = segments.findLastIndex((segment) => INSTALLATION.test(segment));
  if (index < 0) return 0;
  // The user's own package may be installed too. Its name is then part of both paths.
  const depth = segments.length - index;
  return /(?:modules|packages)$/u.test(segments[index]!) ? Math.max(2, depth - 1) : depth;
}

function withoutMajorVersion(module: string): string {
  return module.replace(/\/v\d{1,4}$/u, "");
}

function fromFileUrl(path: string): string {
  try {
    return path.startsWith("file://") ? decodeURIComponent(path.slice("file://".length)) : path;
  } catch {
    return path;
  }
}

/**
 * Derives paths from the class name, because Java profiles have at most a bare file name.
 * The API method `GetLineCosts` prepends the package's folders, but not `src/main/java/`.
 */
function javaPaths(path: string, functionName: string): string[] | undefined {
  const [, folders, extension] = /^(.+\/)[^/]+\.(java|kt)$/.exec(path) ?? [];
  if (folders !== undefined && functionName.replaceAll(".", "/").startsWith(folders))
    return [`src/main/${extension === "kt" ? "kotlin" : "java"}/`, "src/", ""].map((root) => root + path);
  if (!/^(?:[^/]+\.java)?$/.test(path) || !functionName.includes(".")) return undefined;
  const [outerClass = ""] = functionName.slice(0, functionName.lastIndexOf(".")).split("$");
  return ["src/main/java/", "src/", ""].map((root) => `${root}${outerClass.replaceAll(".", "/")}.java`);
}
