import type { VNode } from "preact";

import { linkToPage } from "../address/router.ts";
import { may } from "../api/config.ts";
import { OPERATOR_PAGES, type ServedPages } from "../api/served-pages.ts";

/** Links to the operator pages that this port serves. */
export function ServerNav({ hasViews, operatorPaths }: ServedPages): VNode | null {
  if (operatorPaths.length === 0) return null;
  const current = location.pathname.split("/").at(-1) || "admin";
  const hasStatus = may("monitor") || (hasViews && may("read"));
  const home = hasStatus ? [hasViews ? "status" : "admin"] : [];
  return (
    <nav class="server-nav" aria-label="Server pages">
      {[...home, ...operatorPaths].map((path) => (
        <a key={path} href={linkToPage(path)} aria-current={path === current ? "page" : undefined}>
          {OPERATOR_PAGES[path] ?? "Status"}
        </a>
      ))}
    </nav>
  );
}
