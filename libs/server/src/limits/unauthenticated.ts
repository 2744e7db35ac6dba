/**
 * Limits charge usage to a fairness key, usually a tenant. This is the fairness key for all callers
 * that have not authenticated. No tenant can have this name.
 */
export const UNAUTHENTICATED = "<unauthenticated>";
/**
 * The fairness key for connections that could not authenticate yet, such as those in a TLS
 * handshake.
 */
export const NEW_CONNECTIONS = "<new connections>";
export const UNAUTHENTICATED_KEYS: readonly string[] = [UNAUTHENTICATED, NEW_CONNECTIONS];
