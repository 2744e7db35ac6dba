/** Matches a path up to the folder in which a package manager installed it. */
const INSTALLATION = /^.*\/(?=(?:node_modules|(?:site|dist)-packages)\/)/u;
const VENDORED = /^.*\/(?=(?:gems|vendor)\/)/u;
const PYTHON_HOME = /^(?:.*\/)?(?:lib(?:64)?\/(?:python|pypy)\d[\d.]*t?|[Pp]ython[\w.-]*\/Lib)\//u;
const RUBY_HOME = /^(?:.*\/)?lib(?:64)?\/ruby\/(?:\d[\d.]*\/)?/u;

/**
 * A version, a date, a Unix time, a commit or a UUID. `v2` is none, since APIs have such folders.
 */
const RELEASE =
  /(?<![^_.-])(?:v?\d+(?:\.\d+)+|\d{4}[_-]\d\d[_-]\d\d|(?=[a-f]{0,40}\d)[\da-f]{7,}(?![^_.-])|\d{8}).*/u;
/** Every folder directly inside one of these is a release, if its name has a digit. */
const RELEASES_FOLDER = /^(?:releases?|deploy(?:ment)?s|builds|revisions)$/u;

/** Working out a function's identity asks about its file several times in a row. */
let latest = { file: "", path: "" };

/**
 * Removes from a source file's path what changes between releases, although the file stays the
 * same. Dependencies and standard libraries lose the folder in which they are installed. Elsewhere,
 * `*` takes the place of versions, release folders and content hashes.
 */
export function stablePath(file: string): string {
  if (file !== latest.file) latest = { file, path: stabilize(file) };
  return latest.path;
}

function stabilize(file: string): string {
  const parts = withoutInstallation(
    file
      .replaceAll("\\", "/")
      .replace(/^(?:file:\/\/)+/u, "")
      .replaceAll(/@v?\d+\.\d[^/]*/gu, ""),
  ).split("/");
  return parts
    .map((part, index) => {
      if (index === parts.length - 1) return withoutContentHash(part);
      const above = parts[index - 1] ?? "";
      if (above === "gems") return part.replace(/-(?:\d|[\da-f]{12}$).*/u, "");
      return RELEASES_FOLDER.test(above) && /\d/u.test(part) ? "*" : part.replace(RELEASE, "*");
    })
    .join("/");
}

/** Returns the start of a stable path that names an installed package, such as `gems/rack/`. */
export function installedPackageOf(path: string): string | undefined {
  return /^(?:\.\/)?((?:node_modules|(?:site|dist)-packages|gems|vendor)\/(?:@[^/]+\/)?[^/]+\/?)/u.exec(
    path,
  )?.[1];
}

function withoutInstallation(path: string): string {
  const relative = path.replace(INSTALLATION, "");
  if (/^(?:node_modules|(?:site|dist)-packages)\//u.test(relative)) return relative;
  return relative.replace(VENDORED, "").replace(PYTHON_HOME, "lib/python3/").replace(RUBY_HOME, "lib/ruby/");
}

/** Bundlers name their output `main.3f2a9c1b.js` or `index-BxK3a9_f.js`. */
function withoutContentHash(fileName: string): string {
  return fileName.replace(
    /(?<![^.-])([\da-f]{8,64}|(?<=[.-])[\w-]{8})(?=(?:\.chunk|\.bundle|\.min)?\.[cm]?js$)/u,
    (text) => (/^[\da-f]+$/u.test(text) || isRandom(text) ? "*" : text),
  );
}

function isRandom(text: string): boolean {
  return (
    /[A-Z]/u.test(text) && !/^(?:[A-Z]?[a-z]{2,}|[A-Z]{2,4}(?![A-Z]{2}))(?:[A-Z][a-z]{2,})*\d*$/u.test(text)
  );
}
