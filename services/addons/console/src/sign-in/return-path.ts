/** A path without dots, escapes, backslashes or a leading slash, and then any query. */
const LOCAL_PATH = /^(?:[\w-]+(?:\/[\w-]+)*)?(?:\?[!-~]*)?$/u;

/**
 * Returns the page to show after signing in, relative to the UI's root. Anybody can write a link to
 * the sign-in page, so everything that could lead elsewhere is replaced by the start page.
 */
export function localPath(wanted: string | null): string {
  return wanted !== null && LOCAL_PATH.test(wanted) ? wanted : "";
}

/** Returns a link to `page` that carries the path to return to. */
export function withReturn(page: string, returnPath: string): string {
  return returnPath === "" ? page : `${page}?return=${encodeURIComponent(returnPath)}`;
}
