export interface SentToken {
  readonly sentAs: "bearer" | "basic";
  /** Empty if the header has no token in a form that we know. */
  readonly token: string;
}

/**
 * Takes the token from an `Authorization` header. Some SDKs can send only Basic authentication, so
 * its password counts too. The user name is ignored.
 */
export function tokenIn(header: string): SentToken {
  const schemeEnd = header.indexOf(" ");
  const scheme = header.slice(0, Math.max(schemeEnd, 0)).toLowerCase();
  const value = header.slice(schemeEnd + 1).trim();
  if (scheme === "bearer") return { sentAs: "bearer", token: value };
  const pair = scheme === "basic" ? Buffer.from(value, "base64").toString() : "";
  const colon = pair.indexOf(":");
  return { sentAs: "basic", token: colon < 0 ? "" : pair.slice(colon + 1) };
}
