import { escapeHtml } from "../html/escape-html.ts";
import { renderDocument } from "../html/page-frame.ts";
import { withReturn } from "./return-path.ts";

export interface SignInForm {
  readonly returnPath: string;
  /** The address at which a sign-in with OIDC begins, if there is one. */
  readonly oidcUrl: string | undefined;
  /** Says why the last attempt has failed, or why the user has to sign in again. */
  readonly problem: string | undefined;
}

/** Renders a plain form, so that no script of ours ever holds the token. */
export function renderSignInPage({ returnPath, oidcUrl, problem }: SignInForm): string {
  // This is a link, because the content security policy forbids forms that lead to other sites.
  const oidc =
    oidcUrl &&
    `<a class="button main" href="${escapeHtml(withReturn(oidcUrl, returnPath))}">Continue with single sign-on</a>
<p class="quiet">Or use a token.</p>`;
  const body = `<main class="sign-in">
<h1 class="brand">Sign in to Hearth</h1>
${problem ? `<p class="bad" role="alert">${escapeHtml(problem)}</p>` : ""}
${oidc ?? ""}
<form method="post" action="${escapeHtml(withReturn("sign-in", returnPath))}">
<label class="field">Token <input name="token" type="password" required autocomplete="current-password"${oidc ? "" : " autofocus"}></label>
<button class="button${oidc ? "" : " main"}">Sign in</button>
</form>
<p class="quiet">If you have no token, ask an operator for one.</p>
</main>`;
  return renderDocument({ title: "Sign in", body });
}
