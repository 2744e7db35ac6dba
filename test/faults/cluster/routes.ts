import { readFileSync } from "node:fs";
import { join } from "node:path";

import { parse } from "yaml";

export type PublicService = "distributor" | "query-frontend";

/**
 * An entry in the Helm chart's route table. The fields are documented in the chart's `routes.yaml`.
 */
export interface Route {
  readonly path: string;
  readonly service: PublicService;
  readonly grpc?: boolean;
}

const TABLE = join(import.meta.dirname, "..", "..", "..", "deploy", "helm", "hearth", "routes.yaml");

/**
 * Reads the route table and sorts it by descending path length, so that the first matching route is
 * also the most specific.
 */
export function loadRoutes(): Route[] {
  const { routes } = parse(readFileSync(TABLE, "utf8")) as { routes: Route[] };
  return routes.toSorted((a, b) => b.path.length - a.path.length);
}

/**
 * Returns the first route that matches a request.
 *
 * @param target - the request path, with or without a query string.
 */
export function routeOf(routes: readonly Route[], target: string): Route {
  const [path = ""] = target.split("?");
  const route = routes.find((each) => each.path === "/" || `${path}/`.startsWith(`${each.path}/`));
  if (route === undefined) throw new Error(`no route matches: path=${path}`);
  return route;
}
