/** Adds the statuses 401 and 403 to the operations that need a role. */
import { readFileSync } from "node:fs";
import { join } from "node:path";

export type Paths = Readonly<Record<string, Readonly<Record<string, { readonly responses: object }>>>>;

const ROLES_PAGE = join(import.meta.dirname, "..", "..", "docs", "reference", "roles.md");

const REJECTIONS = {
  401: { $ref: "#/components/responses/Unauthenticated" },
  403: { $ref: "#/components/responses/Forbidden" },
};

/** An operation's own description of these statuses is kept. */
export function withRejections(paths: Paths): Paths {
  const open = openRoutes();
  const items = Object.entries(paths).map(([path, item]) => {
    const operations = Object.entries(item).map(([method, operation]) => {
      // Even without a role, a POST may be rejected because it comes from another site's page.
      const always = method === "post" ? { 403: REJECTIONS[403] } : {};
      const rejections = open.has(`${method.toUpperCase()} ${path}`) ? always : REJECTIONS;
      return [method, { ...operation, responses: { ...rejections, ...operation.responses } }];
    });
    return [path, Object.fromEntries(operations) as Paths[string]];
  });
  return Object.fromEntries(items) as Paths;
}

/**
 * Returns the routes that need no role. We read the page that is generated from the server's
 * declarations, because starting a server would make this generator slow.
 */
function openRoutes(): Set<string> {
  const rows = readFileSync(ROLES_PAGE, "utf8").split("\n");
  return new Set(
    rows.flatMap((row) => {
      const [role, group = "", ...names] = row.split("`").filter((_, index) => index % 2 === 1);
      if (role !== "none") return [];
      return names.map((name) => (name.startsWith("/") ? `${group} ${name}` : `POST /${group}/${name}`));
    }),
  );
}
