export type View = "services" | "service" | "functions" | "compare" | "file" | "status";

/** URL parameters to write. An empty or undefined value removes the parameter. */
export type Params = Readonly<Record<string, string | number | undefined>>;

/** The state of the UI, as read from the URL. docs/reference/ui-controls.md has its parameters. */
export interface Address {
  readonly view: View;
  readonly params: Readonly<Record<string, string>>;
  /** Returns a parameter's value, or `fallback` if the parameter is missing or empty. */
  readonly get: (name: string, fallback?: string) => string;
}

/** The path of each view, relative to the base path. */
export const VIEW_PATHS: Readonly<Record<View, string>> = {
  services: "",
  service: "service",
  functions: "functions",
  compare: "compare",
  file: "file",
  status: "status",
};

export function viewAt(path: string): View | undefined {
  return (Object.keys(VIEW_PATHS) as View[]).find((view) => VIEW_PATHS[view] === path);
}

export function parseAddress(path: string, search: string): Address {
  const params = Object.fromEntries(new URLSearchParams(search));
  const view = path === VIEW_PATHS.service && !params["service"] ? undefined : viewAt(path);
  return { view: view ?? "services", params, get: (name, fallback = "") => params[name] || fallback };
}

/** Returns a URL that is relative to the base path. */
export function formatAddress(view: View, params: Params): string {
  return `./${VIEW_PATHS[view]}${formatQuery(params)}`;
}

/** Returns a query string with its question mark, or an empty string if no parameter has a value. */
export function formatQuery(params: Params): string {
  const search = new URLSearchParams();
  for (const [name, value = ""] of Object.entries(params)) if (value !== "") search.set(name, String(value));
  // Unescape `:`, `,`, `/`, `@` and `~`. They are legal in a query string, and easier to read.
  const query = search.toString().replaceAll(/%(?:3A|2C|2F|40|7E)/gu, decodeURIComponent);
  return query && `?${query}`;
}
