/** The owner for all callers that have not authenticated. No tenant can have this name. */
export const STRANGERS = "<strangers>";
/** The owner for connections that could not authenticate yet, such as those in a TLS handshake. */
export const NEWCOMERS = "<newcomers>";
export const UNAUTHENTICATED: readonly string[] = [STRANGERS, NEWCOMERS];
