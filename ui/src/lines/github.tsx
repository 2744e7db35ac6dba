import type { VersionLines } from "@hearth/proto/hearth/v1";
import type { VCSService } from "@hearth/proto/vcs/v1";
import type { Json } from "@hearth/reports/text/api";
import type { VNode } from "preact";

import { createClient } from "../api/client.ts";
import { ApiError } from "../api/http.ts";
import { useQuery } from "../api/use-query.ts";
import { randomToken } from "../browser/random.ts";
import { PENDING_SIGN_IN_KEY, takeAuthorizationCode, type PendingSignIn } from "./github-return.ts";

export interface SourceFile {
  readonly text: string;
  /** The file's page, if it comes from GitHub. */
  readonly url?: string;
  /** The file's path, if it comes from a folder on the user's computer. */
  readonly path?: string;
}

const vcs = createClient<typeof VCSService>("vcs.v1.VCSService");

const NO_SESSION = "pyroscope_git_session=; Max-Age=0";

/** GitHub accepts a code or a refresh token only once, so concurrent requests share one attempt. */
let renewal: Promise<void> | undefined;

export function isOnGitHub({ repository = "" }: Json<VersionLines>): boolean {
  return /\bgithub\.com[:/]/iu.test(repository);
}

/** Fetches a file through the server, because the page itself may not contact GitHub. */
export async function fetchSource(
  { repository, gitRef, rootPath }: Json<VersionLines>,
  { file, functionName }: { readonly file: string; readonly functionName: string },
  signal: AbortSignal,
): Promise<SourceFile> {
  const request = { repositoryURL: repository, ref: gitRef, rootPath, localPath: file, functionName };
  const { content = "", URL: url = "" } = await withSession(() => vcs("getFile", request, signal));
  const bytes = Uint8Array.from(atob(content), (character) => character.charCodeAt(0));
  return { text: new TextDecoder().decode(bytes), url };
}

/** Says why there is no source, and offers to sign in if the operator has set up a GitHub app. */
export function SourceProblem({
  error,
  onRetry,
}: {
  readonly error: Error;
  readonly onRetry: () => void;
}): VNode {
  const app = useQuery(["github app"], (signal) => vcs("githubApp", {}, signal));
  const clientId = app.data?.clientID;
  const isMissing = error instanceof ApiError && error.code === "not_found";
  return (
    <div class="lines-note" aria-busy={app.isLoading}>
      <p>
        The source could not be loaded: {error.message.replace(/\.$/u, "")}.
        {isMissing && app.error && " Signing in needs a GitHub app, which this server does not have."}
      </p>
      {/* The session cookie is accepted only over HTTPS, or on localhost. */}
      {clientId && isSecureContext && (
        <button class="button" onClick={() => signIn(clientId)}>
          Sign in to GitHub
        </button>
      )}
      {clientId && !isSecureContext && <p>To sign in to GitHub, open Hearth over HTTPS.</p>}
      <button class="button" onClick={onRetry}>
        Try again
      </button>
    </div>
  );
}

/** Leaves for GitHub, where the user authorizes the operator's app. */
function signIn(clientId: string): void {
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
async function withSession<T>(send: () => Promise<T>): Promise<T> {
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
