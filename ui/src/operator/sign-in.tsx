import type { VNode } from "preact";

import { FormError } from "../controls/form.tsx";
import type { SignInForm } from "./page-data.ts";

/** The browser submits this form itself, so that no script of ours ever handles the token. */
export function SignIn({ action, oidcUrl, problem }: SignInForm): VNode {
  return (
    <main class="sign-in">
      <h1 class="brand">Sign in to Hearth</h1>
      <FormError problem={problem} />
      {/* This is a link, because the content security policy forbids forms that lead elsewhere. */}
      {oidcUrl && (
        <a class="button main" href={oidcUrl}>
          Continue with single sign-on
        </a>
      )}
      {oidcUrl && <p class="quiet">Or use a token.</p>}
      <form method="post" action={action}>
        <label class="field">
          Token{" "}
          <input name="token" type="password" required autocomplete="current-password" autofocus={!oidcUrl} />
        </label>
        <button class={oidcUrl ? "button" : "button main"}>Sign in</button>
      </form>
      <p class="quiet">If you have no token, ask an operator for one.</p>
    </main>
  );
}
