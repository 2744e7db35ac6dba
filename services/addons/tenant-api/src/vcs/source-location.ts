import { InvalidArgumentError } from "@hearth/errors";
import { briefQuote } from "@hearth/labels";
import {
  candidatePaths,
  foldersOfModule,
  goModuleFile,
  type ProfiledFile,
} from "@hearth/reports/text/source-paths";

const MAX_PATH_LENGTH = 1024;
const REPOSITORY =
  /^(?:(?:https?|ssh|git):\/\/)?(?:git@|www\.)?github\.com[:/]([\w-]+\/[\w.-]+?)(?:\.git)?\/?$/i;
/**
 * Matches a file of Go's standard library. Captures the Go version, if any, and the path in `src`.
 */
const GO_ROOT =
  /^(?:\$GOROOT|\/usr\/(?:local|lib)\/go|.*\/(?:go[-/]?|toolchain@v0\.0\.1-go)(1\.\d+(?:\.\d+)?)(?!\d)[^/]*(?:\/(?:x64|arm64|libexec))?)\/src\/(.+)$/s;
/** Prefixes of Go module paths, and what replaces each one to give GitHub's `owner/name`. */
const GO_HOSTS = Object.entries({
  "github.com/": "",
  "golang.org/x/": "golang/",
  "go.uber.org/": "uber-go/",
  "k8s.io/": "kubernetes/",
  "google.golang.org/grpc": "grpc/grpc-go",
  "google.golang.org/protobuf": "protocolbuffers/protobuf-go",
});

export interface Revision {
  /** The repository on GitHub, as `owner/name`. */
  readonly repository: string;
  readonly ref: string;
}

export interface SourceLocation extends Revision {
  readonly path: string;
}

/** Keeps only the owner and name of a repository URL, so clients cannot choose the host to call. */
export function parseRevision(url: string, ref: string): Revision {
  const repository = REPOSITORY.exec(url)?.[1];
  if (repository !== undefined) return { repository, ref: ref || "HEAD" };
  throw new InvalidArgumentError(
    `unsupported repository ${briefQuote(url)}: expected https://github.com/OWNER/NAME`,
  );
}

/** Joins and escapes the parts of a URL path. Rejects `.` and `..` to prevent path traversal. */
export function urlPath(...parts: readonly string[]): string {
  const segments = parts
    .flatMap((part) => part.toWellFormed().split("/"))
    .filter((segment) => segment !== "");
  if (segments.some((segment) => segment === "." || segment === ".."))
    throw new InvalidArgumentError(`invalid path ${briefQuote(parts.join("/"))}: it contains . or ..`);
  return segments.map(encodeURIComponent).join("/");
}

/**
 * Returns the places where a file may be, most specific first. There are several candidates,
 * because a profile contains the path on the build machine, and does not say where in that path the
 * repository starts.
 */
export function candidateLocations(revision: Revision, file: ProfiledFile): SourceLocation[] {
  const path = file.localPath.replaceAll("\\", "/");
  if (path.length > MAX_PATH_LENGTH)
    throw new InvalidArgumentError(`localPath is too long: length=${path.length} limit=${MAX_PATH_LENGTH}`);
  const own = candidatePaths(file).map((candidate) => ({ ...revision, path: candidate }));
  if (!/\.(?:go|s)$/.test(path)) return own;
  return goStandardLibrary(path) ?? goModule(path, revision.repository) ?? own;
}

function goStandardLibrary(path: string): SourceLocation[] | undefined {
  const [, version, file] = GO_ROOT.exec(path) ?? [];
  if (file === undefined) return undefined;
  const refs = version === undefined ? ["HEAD"] : [`go${version}`, `release-branch.go${version}`];
  return refs.map((ref) => ({ repository: "golang/go", ref, path: `src/${file}` }));
}

function goModule(path: string, ownRepository: string): SourceLocation[] | undefined {
  const { module, version = "", path: file = "" } = goModuleFile(path) ?? {};
  if (module === undefined) return undefined;
  const host = GO_HOSTS.find(([prefix]) => module.startsWith(prefix));
  // A module of another host can only be found if it is the service's own, installed as a package.
  const ownFolders = foldersOfModule(module, ownRepository);
  const hosted = host ? module.replace(...host) : ownFolders && [ownRepository, ...ownFolders].join("/");
  if (hosted === undefined) return [];
  const [owner, name, ...folders] = hosted.split("/");
  // A major version such as `/v2` may or may not be a folder, and is never part of the tag.
  const base = /^v\d+$/.test(folders.at(-1) ?? "") ? folders.slice(0, -1) : folders;
  // A pseudo-version, such as `v0.0.0-20240102150405-abcdef123456`, ends with a commit hash.
  const commit = /\d{14}-([\da-f]{12})/.exec(version)?.[1];
  const ref = commit ?? [...base, version.replace("+incompatible", "")].join("/");
  return [...new Set([folders, base])].map((root) => ({
    repository: `${owner}/${name}`,
    ref,
    path: [...root, file].join("/"),
  }));
}
