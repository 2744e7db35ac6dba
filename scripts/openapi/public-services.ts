import { readFileSync } from "node:fs";
import { join } from "node:path";

import { parse } from "yaml";

const ROUTES = join(import.meta.dirname, "..", "..", "deploy", "helm", "hearth", "routes.yaml");

/**
 * Returns the full names of the RPC services that clients can call. The chart's route table has to
 * list them anyway, so we keep no second list.
 */
export function publicServiceNames(): string[] {
  const { routes } = parse(readFileSync(ROUTES, "utf8")) as { routes: { path: string; grpc?: boolean }[] };
  return routes.filter(({ grpc }) => grpc).map(({ path }) => path.slice(1));
}
