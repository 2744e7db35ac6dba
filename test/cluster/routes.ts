import { readFileSync } from "node:fs";
import { join } from "node:path";

import { parse } from "yaml";

export type PublicService = "distributor" | "query-frontend";

/** A row of the chart's route table, which explains the fields. */
export interface Route {
  readonly path: string;
  readonly service: PublicService;
  readonly grpc?: boolean;
}

const TABLE = join(import.meta.dirname, "..", "..", "deploy", "helm", "hearth", "routes.yaml");

/** Reads the route table, longest path first, so that the first match is the right one. */
export function loadRoutes(): Route[] {
  const { routes } = parse(readFileSync(TABLE, "utf8")) as { routes: Route[] };
  return routes.toSorted((a, b) => b.path.length - a.path.length);
}

/** @param target - the path of a request, with or without its query. */
export function routeOf(routes: readonly Route[], target: string): Route {
  const [path = ""] = target.split("?");
  const route = routes.find((each) => each.path === "/" || `${path}/`.startsWith(`${each.path}/`));
  if (route === undefined) throw new Error(`no route matches: path=${path}`);
  return route;
}
