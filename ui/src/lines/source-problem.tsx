import type { VNode } from "preact";

import { ApiError } from "../api/http.ts";
import { useQuery } from "../api/use-query.ts";
import { signIn, vcs } from "./github-session.ts";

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
