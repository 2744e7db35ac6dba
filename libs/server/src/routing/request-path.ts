/**
 * Returns the path and query of a request, collapsing repeated slashes in the path. Double slashes
 * are common, because clients and proxies often append `/ingest` to an address that already ends in
 * a slash. We cannot redirect these requests, since that would turn a POST into a GET.
 *
 * @param url - the URL as received. It includes a scheme and host if the client treats this server
 *   as a proxy.
 */
export function requestPath(url: string): string {
  const local = url.startsWith("/") ? url : url.replace(/^https?:\/\/[^/?]*/iu, "");
  const queryAt = local.indexOf("?");
  const path = queryAt < 0 ? local : local.slice(0, queryAt);
  if (!path.includes("//")) return local;
  return path.replaceAll(/\/{2,}/gu, "/") + local.slice(path.length);
}
