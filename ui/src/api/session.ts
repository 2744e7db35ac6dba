import { Store } from "../browser/store.ts";
import type { UiRole, UiSession } from "./ui-responses.ts";

/**
 * Says who is signed in, or is null without authentication. It is set before anything is rendered,
 * and never changes afterwards, because signing in or out loads a new page.
 */
export const session = new Store<UiSession | null>(null);

/** Returns the tenants in which the user has `role`, or undefined if that is so in all of them. */
export function tenantsWith(role: UiRole): string[] | undefined {
  const lists = session.value?.grants
    .filter(({ roles }) => roles.includes(role))
    .map(({ tenants }) => tenants);
  return !lists || lists.includes("all") ? undefined : [...new Set(lists.flat())].sort();
}

/** @param tenant - IDs joined by `|`. If it is empty, the role in any tenant will do. */
export function hasRole(role: UiRole, tenant: string): boolean {
  const ids = tenantsWith(role);
  return !ids || (tenant ? tenant.split("|").every((id) => ids.includes(id)) : ids.length > 0);
}

/** Returns a link to the sign-in form, which leads back to the current page. */
export function signInLink(): string {
  const root = new URL(".", document.baseURI).pathname;
  return `sign-in?return=${encodeURIComponent(location.pathname.slice(root.length) + location.search)}`;
}
