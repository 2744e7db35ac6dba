import {
  candidatePaths,
  foldersOfModule,
  goModuleFile,
  isAbsolute,
  segmentsOf,
  type ProfiledFile,
} from "@hearth/reports/text/source-paths";

/** A tenant's settings for links to its Git host. */
export interface LinkSettings {
  /** A URL with placeholders, or "". */
  readonly template: string;
  /** The folders that the profiles' paths start with, but that are no part of the repository. */
  readonly buildFolders: readonly string[];
}

export const PLACEHOLDERS = ["path", "line", "ref", "repository", "service"] as const;

type LinkValues = Readonly<Record<(typeof PLACEHOLDERS)[number], string>>;

/** Container images usually have the program in one of these folders. */
const USUAL_FOLDERS = ["/app", "/build", "/code", "/src", "/srv", "/usr/src/app", "/workspace"];
const PLACEHOLDER = /\{(\w*)\}/gu;

/** Explains why a template cannot be used, or returns undefined if it can. */
export function templateProblem(template: string): string | undefined {
  // The values come from pushed profiles, which are untrusted, so they must not affect the host.
  if (!/^https?:\/\/[^/\\{}\s]+\//u.test(template) || !URL.canParse(template))
    return "Start with http:// or https:// and a host without placeholders.";
  const unknown = [...template.matchAll(PLACEHOLDER)].find(
    ([, name]) => !PLACEHOLDERS.some((known) => known === name),
  );
  if (unknown) return `${unknown[0]} is not a placeholder.`;
  return template.includes("{path}") ? undefined : "The template needs {path}.";
}

/** Returns undefined if the template is invalid, or needs a value that is empty or has `..`. */
export function fillTemplate(template: string, values: LinkValues): string | undefined {
  // The API stores any text, so the form's check is not enough.
  if (templateProblem(template)) return undefined;
  const used = PLACEHOLDERS.filter((name) => template.includes(`{${name}}`));
  if (used.some((name) => values[name].split("/").some((segment) => /^\.{0,2}$/u.test(segment))))
    return undefined;
  return template.replaceAll(PLACEHOLDER, (_, name: keyof LinkValues) =>
    encodeURIComponent(values[name].toWellFormed()).replaceAll("%2F", "/"),
  );
}

/** Returns `acme/shop` for `https://git.example/acme/shop` or `git@git.example:acme/shop.git`. */
export function repositoryName(address: string): string {
  return address.replace(/^(?:[a-z+]+:\/\/[^/]*\/|[^/:]*[:/])/u, "").replace(/(?:\.git)?\/?$/u, "");
}

/**
 * Guesses a file's path in its repository, because the page cannot ask the Git host.
 *
 * @param repository - a name such as `acme/shop`, or "".
 * @returns "" for a dependency, and for an absolute path that is in no known folder.
 */
export function guessPath(file: ProfiledFile, repository: string, buildFolders: readonly string[]): string {
  const installed = goModuleFile(file.localPath);
  const folders = installed && foldersOfModule(installed.module.replace(/\/v\d{1,4}$/u, ""), repository);
  if (folders) return [...folders, installed.path].join("/");
  if (candidatePaths(file).length === 0) return "";
  const path = `/${segmentsOf(file.localPath).join("/")}`;
  const below = (folders: readonly string[]): string | undefined => {
    const prefixes = folders.map((folder) => ["", ...segmentsOf(folder), ""].join("/"));
    const prefix = prefixes.find((each) => path.startsWith(each));
    return prefix && path.slice(prefix.length);
  };
  // Go's import paths and the folders of many CI systems contain the repository's name.
  const [, inRepository] = path.split(`/${repository}/`);
  const localPath =
    below(buildFolders) ??
    inRepository ??
    (isAbsolute(file.localPath) ? below(USUAL_FOLDERS) : path.slice(1));
  if (!localPath) return "";
  const hasRoot = localPath.startsWith(`${segmentsOf(file.rootPath).join("/")}/`);
  return hasRoot ? localPath : (candidatePaths({ ...file, localPath })[0] ?? "");
}
