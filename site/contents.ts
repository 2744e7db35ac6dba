/** A part of the manual, as its table of contents lists it. */
export interface Section {
  readonly title: string;
  /** The paths are relative to docs/. */
  readonly pages: readonly { readonly title: string; readonly path: string }[];
}

/**
 * Reads the table of contents in docs/README.md, which is the only source of the site's navigation.
 * A section is a `##` heading with a list whose items start with a link.
 */
export function sectionsOf(readme: string): Section[] {
  return readme
    .split(/^## /mu)
    .slice(1)
    .map((text) => ({
      title: text.slice(0, text.indexOf("\n")),
      pages: Array.from(text.matchAll(/^- \[([^\]]+)\]\(([^):]+)\)/gmu), ([, title, path]) => ({
        title: title!.replaceAll(/\s+/gu, " ").replaceAll("`", ""),
        path: path!,
      })),
    }))
    .filter(({ pages }) => pages.length > 0);
}
