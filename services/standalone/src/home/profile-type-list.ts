import { escapeHtml } from "../html/escape-html.ts";

/** The time range to use in flame graph links, in Unix milliseconds. */
export interface LinkRange {
  readonly fromMs: number;
  readonly untilMs: number;
}

/**
 * Renders a service's profile types as a list with one line per profile name. Each type links to
 * its flame graph and shows its full ID in a tooltip.
 */
export function renderProfileTypes(
  service: string,
  profileTypes: readonly string[],
  range: LinkRange,
): string {
  const byName = new Map<string, string[]>();
  for (const id of profileTypes) {
    const [name = ""] = id.split(":", 1);
    byName.set(name, [...(byName.get(name) ?? []), id]);
  }
  const items = Array.from(byName, ([name, ids]) => {
    const links = ids.map((id) => renderLink({ service, id, text: shortName(id, ids) }, range));
    return `<li><span>${escapeHtml(name)}</span><div>${links.join("")}</div></li>`;
  });
  return `<ul>${items.join("")}</ul>`;
}

/**
 * Returns the link text for a profile type. We use just the sample type if it is unique among
 * `ids`, and the full ID otherwise.
 */
function shortName(id: string, ids: readonly string[]): string {
  const text = sampleType(id);
  return text === "" || ids.some((other) => other !== id && sampleType(other) === text) ? id : text;
}

function sampleType(id: string): string {
  return id.split(":", 2)[1] ?? "";
}

function renderLink(
  { service, id, text }: { service: string; id: string; text: string },
  { fromMs, untilMs }: LinkRange,
): string {
  const query = new URLSearchParams({
    query: `${id}{service_name=${JSON.stringify(service)}}`,
    from: String(fromMs),
    until: String(untilMs),
  });
  const href = escapeHtml(`pyroscope/render?${query.toString()}`);
  return `<a href="${href}" title="${escapeHtml(id)}">${escapeHtml(text)}</a>`;
}
