// The settings of VitePress. `npm run site` first writes the pages to .cache/pages.
import { readFileSync } from "node:fs";
import { posix } from "node:path";

import { slugOf } from "../anchors.ts";
import { sectionsOf } from "../contents.ts";
import { pageOf } from "../pages.ts";

const read = (path) => readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");
const { version, description } = JSON.parse(read("package.json"));

const sidebar = sectionsOf(read("docs/README.md")).map(({ title, pages }, index) => ({
  text: title,
  collapsed: index > 0,
  items: pages.map((page) => ({ text: page.title, link: linkOf(page.path) })),
}));

/** Of the pages outside the manual, only these are for users and operators. */
const SEARCHED_OUTSIDE = /^repository\/(?:CHANGELOG|SECURITY|(?:deploy|examples)\/(?:.*\/)?index)\.md$/u;

/** The HTML that our Markdown uses. Anything else in angle brackets is meant as text. */
const KNOWN_HTML = /^\s*<(?:!--|\/?(?:a|br|code|details|img|kbd|summary)\b)/u;

/** This many characters of code fit on one line of a phone. */
const MAX_UNBROKEN_CODE = 32;

export default {
  title: "Hearth",
  description,
  srcDir: ".cache/pages",
  cacheDir: ".cache/vite",
  outDir: "dist",
  // One file with the navigation replaces a copy in every page.
  metaChunk: true,
  ignoreDeadLinks: "localhostLinks",
  transformHead: ({ siteData }) => [["link", { rel: "icon", href: `${siteData.base}mark.svg` }]],
  vite: { build: { chunkSizeWarningLimit: 2_000 } },
  markdown: {
    anchor: { slugify: slugOf },
    // This extension would swallow a selector such as {env="prod"} at the end of a line.
    attrs: { disable: true },
    config: renderAsGitHub,
  },
  themeConfig: {
    logo: "/mark.svg",
    siteTitle: `Hearth ${version}`,
    nav: sidebar.map(({ text, items }) => ({
      text,
      link: items[0].link,
      activeMatch: `^${posix.dirname(items[0].link)}/`,
    })),
    sidebar,
    outline: [2, 3],
    search: {
      provider: "local",
      options: {
        detailedView: true,
        _render: renderForSearch,
        miniSearch: { options: { processTerm }, searchOptions: { boostDocument } },
      },
    },
  },
};

function linkOf(path) {
  const [file, anchor] = path.split("#");
  const page = `/${pageOf(posix.join("docs", file))}`.replace(/index\.md$/u, "").replace(/\.md$/u, ".html");
  return anchor === undefined ? page : `${page}#${anchor}`;
}

function renderForSearch(source, page, markdown) {
  const isSearched = !page.relativePath.startsWith("repository/") || SEARCHED_OUTSIDE.test(page.relativePath);
  const showsFile = source.includes(' download="');
  return isSearched && !showsFile ? markdown.render(source, page) : "";
}

// The next two functions are sent to the browser as text, so they can use nothing around them.

/** Drops the small words of a question, and lets "arriving" find "arrives". */
function processTerm(term) {
  const word = term.toLowerCase();
  if (/^(?:an?|and|are|can|do|does|for|how|i|in|is|it|my|not|of|on|the|to|what|why)$/u.test(word))
    return null;
  return word.length > 4 ? word.replace(/(?:ing|ed|es|e|s)$/u, "") : word;
}

/** Most readers want to do something, and few want to know how Hearth works inside. */
function boostDocument(address) {
  if (/\/(?:internals|repository)\//u.test(address)) return 0.2;
  return address.includes("/reference/") ? 0.7 : 1;
}

/** VitePress compiles each page as a Vue template, in which braces and tags have a meaning. */
function renderAsGitHub(markdown) {
  const { rules } = markdown.renderer;
  const renderCode = rules.code_inline;
  rules.code_inline = (tokens, index, ...rest) => {
    if (tokens[index].content.length <= MAX_UNBROKEN_CODE) tokens[index].attrSet("class", "short");
    return renderCode(tokens, index, ...rest);
  };
  for (const name of ["text", "code_inline"]) {
    const render = rules[name];
    rules[name] = (...args) => render(...args).replaceAll("{{", "&#123;&#123;");
  }
  for (const name of ["html_inline", "html_block"]) {
    const render = rules[name];
    rules[name] = (tokens, index, ...rest) => {
      const { content } = tokens[index];
      // The search reads the link that follows each heading, which has an entity as its text.
      const isMarkup = KNOWN_HTML.test(content) || !content.includes("<");
      return isMarkup ? render(tokens, index, ...rest) : markdown.utils.escapeHtml(content);
    };
  }
}
