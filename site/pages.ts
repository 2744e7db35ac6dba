/**
 * Collects the pages of the site. The manual links to files all over the repository, and the
 * project has no public address to send a reader to. So we follow the links, and give whatever they
 * reach a page under `repository/`, which shows it as it is in this version.
 */
import { posix } from "node:path";

/** The files of a repository, by their paths from its root. */
export interface Files {
  readonly paths: readonly string[];
  read(path: string): Buffer;
}

export interface Site {
  /** The Markdown of each page, by its path in the site. */
  readonly pages: Map<string, string>;
  /** The files to copy as they are: their paths in the repository, by their paths in the site. */
  readonly copies: Map<string, string>;
}

export const IMAGE = /\.(?:png|svg|jpg|gif)$/u;

/** Matches code first, so that what looks like a link in it is left alone. */
const CODE_OR_LINK = /^ *(`{3,}).*?^ *\1|`[^`]+`|(\]\(|<img src="|^\[[^\]\n]+\]: )([^)\s"]+)/gmsu;

/** Readers need all files of these folders, so their READMEs get a list of them. */
const EXAMPLES = /(?:^|\/)examples\//u;

/** Other folders only name their files, or one link could bring hundreds into the site. */
const FOR_USERS = /^(?:deploy|docs|examples|proto)\//u;

/** Highlighting would make the page of a larger file weigh megabytes. */
const MAX_HIGHLIGHTED_BYTES = 50_000;
const HIGHLIGHTED = /\.(ts|tsx|js|json|yaml|yml|proto|go|java|py|sh)$/u;

/**
 * Returns the pages for `starts` and for everything that they link to, directly or not.
 *
 * @throws if a link leads to a file that does not exist.
 */
export function collectSite(files: Files, starts: readonly string[]): Site {
  const site: Site = { pages: new Map(), copies: new Map() };
  // The loop also visits what is added to the set on the way.
  const reached = new Set(starts);
  for (const path of reached) {
    const isFile = files.paths.includes(path);
    if (isFile && !path.endsWith(".md")) site.copies.set(placeOf(path), path);
    if (IMAGE.test(path)) continue;
    const markdown = isFile ? markdownOf(path, files) : `# \`${path}/\`\n\n${listOf(path, files)}`;
    const linked = markdown.replaceAll(CODE_OR_LINK, (match, _fence, opening?: string, link?: string) => {
      if (link === undefined || /^(?:[a-z]+:|#)/u.test(link)) return match;
      const [file, anchor] = link.split("#");
      const target = resolveLink(file!, path, files);
      reached.add(target);
      const place = IMAGE.test(target) ? placeOf(target) : pageOf(target);
      const relative = posix.relative(posix.dirname(pageOf(path)), place);
      return `${opening}./${relative}${anchor === undefined ? "" : `#${anchor}`}`;
    });
    site.pages.set(pageOf(path), linked);
  }
  return site;
}

/** Returns the path in the site of the page that shows a file or folder of the repository. */
export function pageOf(path: string): string {
  const place = placeOf(path).replace(/(?<=^|\/)README\.md$/u, "index.md");
  // VitePress would take another extension for that of an asset, or drop it.
  return place.endsWith(".md") ? place : `${place.replaceAll(".", "-")}.md`;
}

function placeOf(path: string): string {
  const place = path.startsWith("docs/") ? path.slice("docs/".length) : `repository/${path}`;
  // VitePress and many web servers ignore names that start with a dot.
  return place.replaceAll("/.", "/");
}

function resolveLink(link: string, from: string, { paths }: Files): string {
  const path = posix.join(posix.dirname(from), link).replace(/\/$/u, "");
  const readme = posix.join(path, "README.md");
  if (paths.includes(readme)) return readme;
  if (paths.some((each) => each === path || each.startsWith(`${path}/`))) return path;
  throw new Error(`dead link: page=${from} link=${link}`);
}

function markdownOf(path: string, files: Files): string {
  const bytes = files.read(path);
  if (path.endsWith(".md")) {
    const hasList = path.endsWith("/README.md") && EXAMPLES.test(path);
    return bytes.toString() + (hasList ? `\n## Files\n\n${listOf(posix.dirname(path), files, path)}` : "");
  }
  const name = posix.basename(path);
  const download = `<a href="./${posix.basename(placeOf(path))}" download="${name}">Download it</a>`;
  const opening = `# ${name}\n\nThis is the file \`${path}\` of this version of Hearth. ${download}.\n`;
  if (bytes.includes(0)) return opening;
  const language = bytes.length > MAX_HIGHLIGHTED_BYTES ? undefined : HIGHLIGHTED.exec(path)?.[1];
  // The fence is longer than any that the file may contain.
  const fence = "`".repeat(6);
  return `${opening}\n${fence}${language ?? "text"}\n${bytes.toString().trimEnd()}\n${fence}\n`;
}

/** Lists the contents of a folder for the page of `from`. */
function listOf(folder: string, { paths }: Files, from = folder): string {
  const names = paths
    .filter((path) => path.startsWith(`${folder}/`) && path !== from)
    .map((path) => path.slice(folder.length + 1).split("/")[0]!)
    .filter((name) => !name.startsWith("."));
  const base = posix.relative(posix.dirname(from), folder);
  const itemOf = (name: string) =>
    FOR_USERS.test(from) ? `[\`${name}\`](${posix.join(base, name)})` : `\`${name}\``;
  return [...new Set(names)].map((name) => `- ${itemOf(name)}\n`).join("");
}
