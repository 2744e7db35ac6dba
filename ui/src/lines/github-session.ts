import type { VCSService } from "@hearth/proto/vcs/v1";

import { createClient } from "../api/client.ts";
import { ApiError } from "../api/http.ts";
import { randomToken } from "../browser/random.ts";
import { takeAuthorizationCode, PENDING_SIGN_IN_KEY, type PendingSignIn } from "./github-return.ts";

export const vcs = createClient<typeof VCSService>("vcs.v1.VCSService");

const NO_SESSION = "pyroscope_git_session=; Max-Age=0";

/** GitHub accepts a code or a refresh token only once, so concurrent requests share one attempt. */
let renewal: Promise<void> | undefined;

/** Leaves for GitHub, where the user authorizes the operator's app. */
export function signIn(clientId: string): void {
  const pending: PendingSignIn = { state: randomToken(), returnUrl: location.href };
  sessionStorage.setItem(PENDING_SIGN_IN_KEY, JSON.stringify(pending));
  const query = new URLSearchParams({
    client_id: clientId,
    redirect_uri: document.baseURI,
    state: pending.state,
  });
  location.assign(`https://github.com/login/oauth/authorize?${query.toString()}`);
}

/**
 * Sends a request with the user's session. Finishes a sign-in first, and renews an expired session.
 * A session that cannot be renewed is dropped, so that public repositories still work.
 */
export async function withSession<T>(send: () => Promise<T>): Promise<T> {
  const authorizationCode = takeAuthorizationCode();
  await (authorizationCode ? renew(() => vcs("githubLogin", { authorizationCode })) : renewal);
  try {
    return await send();
  } catch (error) {
    if (!(error instanceof ApiError && error.code === "unauthenticated")) throw error;
    await renew(() => vcs("githubRefresh", {}).catch(() => ({ cookie: NO_SESSION })));
    return send();
  }
}

function renew(fetchSession: () => Promise<{ readonly cookie?: string | undefined }>): Promise<void> {
  const store = async (): Promise<void> => {
    const { cookie = NO_SESSION } = await fetchSession();
    document.cookie = `${cookie}; Path=${new URL(document.baseURI).pathname}`;
  };
  return (renewal ??= store().finally(() => (renewal = undefined)));
}
