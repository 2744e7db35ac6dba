import type { VNode } from "preact";

import { linkTo } from "../address/router.ts";
import { useConfig } from "../api/config.ts";
import { chosenTenant, request } from "../api/http.ts";
import { hasRole, session, signInLink } from "../api/session.ts";
import type { UiRole } from "../api/ui-responses.ts";
import { Icon } from "../controls/icon.tsx";
import { MenuButton, MenuItem } from "../controls/menu.tsx";
import { EmptyState } from "../controls/pane.tsx";
import { showToast } from "../controls/toast.tsx";

/** Shows who is signed in, and lets them sign out. */
export function Account(): VNode | null {
  const { tenant } = useConfig();
  if (!session.value) return null;
  const { type, name, grants, canSignOut } = session.value;
  if (type === "anonymous")
    return (
      <button class="button bare" onClick={signIn}>
        Sign in
      </button>
    );
  const roles = [...new Set(grants.flatMap((grant) => grant.roles))].filter((role) => hasRole(role, tenant));
  return (
    <MenuButton
      class="button bare top-tenant"
      label={`Signed in as ${name}`}
      button={
        <>
          <Icon name="user" />
          <span class="cut hide-medium">{name}</span>
        </>
      }
    >
      <p class="menu-note">
        Signed in {type === "token" ? "with the token" : "as"} <b>{name}</b>
        <br />
        <span class="quiet">Roles: {roles.join(", ") || "none"}</span>
      </p>
      {canSignOut && <MenuItem onSelect={signOut}>Sign out</MenuItem>}
    </MenuButton>
  );
}

/** Takes the place of a page for which the user lacks the role `need`. */
export function NoAccess({ need }: { readonly need: UiRole }): VNode {
  const { type, name } = session.value!;
  const who = type === "anonymous" ? "A visitor who has not signed in" : `The ${type} ${name}`;
  const tenant = chosenTenant.value;
  return (
    <EmptyState title={`You may not ${need} ${tenant ? "this tenant’s " : ""}profiles`}>
      <h1 class="sr">No access</h1>
      <p>
        {who} does not have the role <code>{need}</code>
        {tenant && ` in the tenant ${tenant}`}. {howToGetRole()}
        {tenant && hasRole(need, "") && ", or switch the tenant at the top"}.
      </p>
      {need === "read" && hasRole("monitor", "") && (
        <a class="button main" href={linkTo("status")}>
          See the server’s health
        </a>
      )}
      <button class="button" onClick={signIn}>
        {type === "anonymous" ? "Sign in" : "Sign in as somebody else"}
      </button>
    </EmptyState>
  );
}

/** Somebody who may monitor the server is an operator, and has nobody else to ask. */
export function howToGetRole(): string {
  return hasRole("monitor", "") ? "Add it in the server’s -auth.file" : "Ask an operator for it";
}

function signIn(): void {
  location.assign(signInLink());
}

function signOut(): void {
  request("sign-out", { method: "POST" }).then(
    () => location.replace("sign-in"),
    (error: Error) => showToast(`You are still signed in: ${error.message}`),
  );
}
