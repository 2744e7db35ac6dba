import {
  formatAddress,
  formatQuery,
  parseAddress,
  viewAt,
  type Address,
  type Params,
  type View,
} from "@hearth/reports/text/address";

import { Store, useStore } from "../browser/store.ts";
import { translatePyroscopeLink, translateSpanLink } from "./external-links.ts";

export interface NavigateOptions {
  /** Replaces the current history entry instead of adding one. Use it for typing and sorting. */
  readonly replace?: boolean;
}

export const currentAddress = new Store(parseAddress("", ""));

/** Follows the browser's history, and opens links between views without loading the page again. */
export function startRouter(): void {
  addEventListener("popstate", readLocation);
  document.addEventListener("click", followLink);
  const path = relativePath(location);
  const translated = translatePyroscopeLink(path, parseAddress(path, location.search));
  if (translated) history.replaceState(null, "", translated);
  const spanLink = translateSpanLink(parseAddress(relativePath(location), location.search));
  if (spanLink) history.replaceState(null, "", spanLink);
  readLocation();
}

export function useAddress(): Address {
  return useStore(currentAddress);
}

/** Whether the URL asks for exact results, rather than estimates from a subset of the samples. */
export function wantsExact({ get } = currentAddress.value): boolean {
  return get("exact") === "1";
}

/** Returns a link to a view. It keeps the tenant and the time range, and drops other parameters. */
export function linkTo(view: View, params: Params = {}): string {
  const { get } = currentAddress.value;
  return formatAddress(view, { from: get("from"), to: get("to"), ...params, tenant: get("tenant") });
}

/** Returns a link to the current view, with some parameters changed. */
export function linkWith(changes: Params): string {
  const { view, params } = currentAddress.value;
  return formatAddress(view, { ...params, ...changes });
}

export function setParams(changes: Params, options?: NavigateOptions): void {
  navigate(linkWith(changes), options);
}

/** Returns the tenant that the URL names. It works on the operator pages too, which have no view. */
export function linkedTenant(): string {
  return parseAddress("", location.search).get("tenant");
}

/** Returns a link that keeps the tenant, for pages that are no views or do not have them loaded. */
export function linkToPage(path: string): string {
  return path + formatQuery({ tenant: linkedTenant() });
}

/** Names the tenant in the URL of a view or an operator page, without adding a history entry. */
export function setLinkedTenant(tenant: string): void {
  if (tenant === linkedTenant()) return;
  const url = new URL(location.href);
  url.search = formatQuery({ ...parseAddress("", url.search).params, tenant });
  navigate(url.href, { replace: true });
}

export function navigate(link: string, { replace = false }: NavigateOptions = {}): void {
  const url = new URL(link, document.baseURI);
  if (url.href === location.href) return;
  const changesView = url.pathname !== location.pathname;
  history[replace ? "replaceState" : "pushState"](null, "", url);
  if (changesView) scrollTo(0, 0);
  readLocation();
}

function readLocation(): void {
  currentAddress.set(parseAddress(relativePath(location), location.search));
}

function relativePath({ pathname }: { pathname: string }): string {
  return pathname.slice(new URL(document.baseURI).pathname.length);
}

function followLink(event: MouseEvent): void {
  const link = (event.target as Element).closest("a");
  const isModified = event.metaKey || event.ctrlKey || event.shiftKey || event.altKey;
  if (!link || link.target || link.download || isModified || event.defaultPrevented) return;
  if (!link.href.startsWith(document.baseURI) || !viewAt(relativePath(link))) return;
  event.preventDefault();
  navigate(link.href);
}
