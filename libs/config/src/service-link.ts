/**
 * Matches suffixes such as `_SERVICE_HOST`, `_SERVICE_PORT_HTTP` and `_PORT_9095_TCP_ADDR`.
 * Kubernetes generates environment variables with these suffixes for each service.
 */
const LINK =
  /_(?:SERVICE_HOST|SERVICE_PORT(?:_[A-Z0-9_]{1,63})?|PORT_\d+_(?:TCP|UDP|SCTP)(?:_(?:PROTO|PORT|ADDR))?)$/u;

/**
 * Returns whether an environment variable was injected by Kubernetes rather than meant as a
 * setting. Kubernetes passes service addresses to every container, so services named `hearth` or
 * `hearth-…` produce variables such as `HEARTH_SERVICE_HOST` and
 * `HEARTH_METASTORE_PORT_9095_TCP_ADDR`.
 *
 * A name that ends in `_PORT` could also be a misspelled setting, so for those names we also
 * require a value such as `tcp://…`.
 */
export function isServiceLink(name: string, value: string): boolean {
  return LINK.test(name) || (name.endsWith("_PORT") && /^(?:tcp|udp|sctp):\/\//u.test(value));
}
