/**
 * Handles the OAuth callback from GitHub, which redirects to the start page with a code. The tab's
 * session storage keeps the state meanwhile. This module is in the bundle that every visit loads,
 * so it has only what must happen before the router starts.
 */
export const PENDING_SIGN_IN_KEY = "hearth.github-trip";

export interface PendingSignIn {
  /** The OAuth `state`: a random value that GitHub must repeat, which prevents CSRF. */
  readonly state: string;
  readonly returnUrl: string;
}

let code: string | undefined;

/** Returns the code from GitHub, but only once, because it cannot be used again. */
export function takeAuthorizationCode(): string | undefined {
  const result = code;
  code = undefined;
  return result;
}

/** If GitHub has just sent the user back, keeps the code and restores the URL that they left. */
export function returnFromGitHub(): void {
  const params = new URLSearchParams(location.search);
  if (!params.has("state")) return;
  const pending = JSON.parse(sessionStorage.getItem(PENDING_SIGN_IN_KEY) ?? "null") as PendingSignIn | null;
  if (pending?.state !== params.get("state")) return;
  sessionStorage.removeItem(PENDING_SIGN_IN_KEY);
  code = params.get("code") ?? undefined;
  history.replaceState(null, "", pending.returnUrl);
}
