/**
 * Limits charge usage to an owner, usually a tenant. This is the owner for all callers that have
 * not authenticated. No tenant can have this name.
 */
export const UNAUTHENTICATED = "<unauthenticated>";
/** The owner for connections that could not authenticate yet, such as those in a TLS handshake. */
export const NEW_CONNECTIONS = "<new connections>";
export const UNAUTHENTICATED_OWNERS: readonly string[] = [UNAUTHENTICATED, NEW_CONNECTIONS];
