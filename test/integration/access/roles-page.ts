/** Renders docs/reference/roles.md. Run as a program, it updates that page. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import type { DeclaredRoute } from "@hearth/server";
import { ROLES } from "@hearth/tenancy";

import { declaredRoutes, startGuardedServer } from "./guarded-server.ts";

export const ROLES_PAGE = join(import.meta.dirname, "..", "..", "..", "docs", "reference", "roles.md");

const INTRODUCTION = `# The role of every route

With \`-auth.file\`, a request needs the role that is listed here, on the client port and on the admin
port. [Access](../operations/access.md#roles) explains the roles. \`/ready?verbose\` needs \`monitor\`.
A running server lists its own routes at \`/api/v1/status/routes\`.

\`npm run generate -- roles\` writes this page from the declarations that the server enforces.
`;

export function rolesPage(routes: readonly DeclaredRoute[]): string {
  const rows = (["none", ...ROLES] as const).flatMap((role) => {
    const own = routes
      .filter((route) => route.role === role && route.method !== "HEAD")
      .toSorted((a, b) => (a.path < b.path ? -1 : 1));
    return [...Map.groupBy(own, groupOf)]
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([group, members]) => [
        `\`${role}\``,
        `\`${group}\``,
        members.map((route) => `\`${nameOf(route)}\``).join(", "),
      ]);
  });
  const table = [["Role", "HTTP method or RPC service", "Paths or RPCs"], ["---", "---", "---"], ...rows];
  return `${INTRODUCTION}\n<!-- prettier-ignore -->\n${table.map((cells) => `| ${cells.join(" | ")} |\n`).join("")}`;
}

function groupOf({ method, path }: DeclaredRoute): string {
  return method === "RPC" ? path.split("/")[1]! : method;
}

function nameOf({ method, path }: DeclaredRoute): string {
  return method === "RPC" ? path.split("/")[2]! : path;
}

if (import.meta.main) {
  await using server = await startGuardedServer();
  writeFileSync(ROLES_PAGE, rolesPage(await declaredRoutes(server.urls.client)));
}
