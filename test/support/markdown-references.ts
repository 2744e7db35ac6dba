import { posix } from "node:path";

import { slugOf } from "../../site/anchors.ts";

/** The paths of all files in a repository, with the text of those that are Markdown. */
export type Repository = ReadonlyMap<string, string | undefined>;

const LINK = /\]\(([^)\s]+)\)|<img src="([^"]+)"|^\[[^\]]+\]: (\S+)/gmu;
const CODE_SPAN = /`([^`]+)`/gu;
/** A recipe may name a file that does not exist yet, after "create" or "new file,". */
const NEW_FILE = /\b(?:create|new\s+file,)\s+`[^`]+`/giu;
/** Text with other characters, such as `{tenant}`, `…` or `*`, is a pattern or no path. */
const PLAIN_PATH = /^[\w.-]+(?:\/[\w.-]+)*\/?$/u;
const PLACEHOLDER = /(?:^|\/)(?:NAME|OLD|NEW)\b/u;
const SOURCE_FILE = /\w\.(?:tsx?|mjs|proto|md)$/u;
const PAGE_OF_MANUAL = /(?<![\w-])docs\/[\w/-]+\.md(?:#[\w-]+)?/gu;

/**
 * Lists the pages and sections of the manual that code or a message names, and that don't exist.
 */
export function missingPages(source: string, repository: Repository): string[] {
  return (source.match(PAGE_OF_MANUAL) ?? []).filter((reference) => {
    const [page, anchor] = reference.split("#");
    const markdown = repository.get(page!);
    return markdown === undefined || (anchor !== undefined && !anchorsOf(markdown).includes(anchor));
  });
}

/** Lists the links, anchors and paths in backticks that lead nowhere, as `page: reference`. */
export function brokenReferences(repository: Repository): string[] {
  const paths = new Set([...repository.keys()].flatMap(withFolders));
  return [...repository].flatMap(([page, markdown]) => {
    const prose = withoutCodeBlocks(markdown ?? "");
    const links = [...prose.replaceAll(CODE_SPAN, "").matchAll(LINK)].map((match) => match.slice(1).join(""));
    const spans = [...prose.replaceAll(NEW_FILE, "").matchAll(CODE_SPAN)].map(([, text]) => text!);
    return [
      ...links.filter((link) => isBrokenLink(link, page, paths, repository)),
      ...spans.filter((text) => isBrokenPath(text, page, paths)),
    ].map((reference) => `${page}: ${reference}`);
  });
}

function isBrokenLink(link: string, page: string, paths: Set<string>, repository: Repository): boolean {
  if (/^[a-z]+:/u.test(link)) return false;
  const [file, anchor] = link.split("#");
  const target = file ? resolve(page, file) : page;
  const markdown = repository.get(target);
  if (anchor === undefined || markdown === undefined) return !paths.has(target);
  return !anchorsOf(markdown).includes(anchor);
}

/**
 * Text that starts with a top-level folder or with `src/` must be a path from the root, or from the
 * page's folder or one above it. Other names of source files only need to be the end of a path.
 */
function isBrokenPath(text: string, page: string, paths: Set<string>): boolean {
  if (!PLAIN_PATH.test(text) || PLACEHOLDER.test(text)) return false;
  const path = text.replace(/\/$/u, "");
  if (paths.has(path) || withFolders(page).some((above) => paths.has(resolve(above, path)))) return false;
  const first = text.split("/")[0]!;
  const isInPackage = page.includes("/") && !page.startsWith("docs/");
  if (text.includes("/") && (paths.has(first) || (first === "src" && isInPackage))) return true;
  const isOurs = first === "src" || (SOURCE_FILE.test(text) && !text.includes("/dist/"));
  return isOurs && ![...paths].some((known) => known.endsWith(`/${path}`));
}

/** Derives anchors from headings as GitHub does, which numbers the repetitions of a heading. */
function anchorsOf(markdown: string): string[] {
  const slugs = [...withoutCodeBlocks(markdown).matchAll(/^#+ (.+)/gmu)].map(([, heading]) =>
    slugOf(heading!),
  );
  return slugs.map((slug, index) => {
    const earlier = slugs.slice(0, index).filter((other) => other === slug).length;
    return earlier === 0 ? slug : `${slug}-${earlier}`;
  });
}

function withoutCodeBlocks(markdown: string): string {
  return markdown.replaceAll(/^ *```.*?^ *```/gmsu, "");
}

function resolve(page: string, path: string): string {
  return posix.join(posix.dirname(page), path).replace(/\/$/u, "");
}

/** Returns a path and those of all folders above it. */
function withFolders(path: string): string[] {
  return path.split("/").map((_, index, parts) => parts.slice(0, index + 1).join("/"));
}
