import { UnavailableError } from "@hearth/errors";

/**
 * The request header with the token by which Hearth's processes recognize each other. It is not
 * `Authorization`, so that it can never be mistaken for a client's token.
 */
export const INTERNAL_TOKEN_HEADER = "x-hearth-internal-token";
/** The `WWW-Authenticate` header that tells a rejected token from the other reasons for a 401. */
export const INTERNAL_CHALLENGE = "Hearth-Internal";

/** Provides the token for calls to other processes. It may change between calls. */
export interface CallToken {
  /** Undefined if this process has no shared secret. */
  readonly current: string | undefined;
  /** Called when the process at `origin` has rejected a call because of its token. */
  noteRejectedBy(origin: string): void;
}

export function tokenHeader(token: CallToken | undefined): Record<string, string> {
  const current = token?.current;
  return current === undefined ? {} : { [INTERNAL_TOKEN_HEADER]: current };
}

/**
 * Returns an error if a response says that our token was rejected. Its code is `unavailable`,
 * because the error may reach a client, whose own credentials are fine. SDKs would drop their
 * profile after a 401.
 */
export function tokenRejection(
  responseHeader: Headers,
  { origin, token }: { readonly origin: string; readonly token?: CallToken | undefined },
): UnavailableError | undefined {
  if (responseHeader.get("www-authenticate") !== INTERNAL_CHALLENGE) return undefined;
  token?.noteRejectedBy(origin);
  return new UnavailableError(
    "another process rejected the internal token; give all processes the same -auth.secret-file",
    { operatorFacts: `address=${origin}` },
  );
}
