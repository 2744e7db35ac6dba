import { loadRoutes, type PublicService, type Route } from "./routes.ts";

export interface HaproxyOptions {
  /**
   * The address on which the proxy listens, such as `:8080`. The proxy accepts both HTTP/1.1 and
   * cleartext HTTP/2.
   */
  readonly bind: string;
  /**
   * The `host:port` addresses to forward requests to. Each address belongs to either a single
   * process or a Kubernetes service.
   */
  readonly servers: Readonly<Record<PublicService, readonly string[]>>;
  /**
   * Whether the proxy runs readiness checks against each server. Leave this off when `servers`
   * lists Kubernetes services.
   */
  readonly checksReadiness?: boolean;
}

/**
 * Generates an HAProxy configuration from the Helm chart's route table. The proxy tries another
 * server only after a failed connection attempt, so it never hides a failed request from a test.
 */
export function haproxyConfig(options: HaproxyOptions): string {
  const routes = loadRoutes();
  const backends = new Map(routes.map((route) => [backendName(route), route]));
  return [
    "global",
    "  maxconn 400",
    "  nbthread 1",
    "defaults",
    "  mode http",
    "  balance roundrobin",
    "  timeout connect 1s",
    "  timeout client 60s",
    "  timeout server 60s",
    "  retries 2",
    "  option redispatch 1",
    // Otherwise, a request that its client has given up stays open, and its retry looks like a
    // twin.
    "  option abortonclose",
    "frontend hearth",
    `  bind ${options.bind}`,
    ...routes.map(routingRule),
    ...[...backends.values()].flatMap((route) => backendSection(route, options)),
    "",
  ].join("\n");
}

function backendName({ service, grpc }: Route): string {
  return grpc ? `${service}-h2` : service;
}

function routingRule(route: Route): string {
  if (route.path === "/") return `  default_backend ${backendName(route)}`;
  return `  use_backend ${backendName(route)} if { path ${route.path} } || { path_beg ${route.path}/ }`;
}

function backendSection(route: Route, { servers, checksReadiness }: HaproxyOptions): string[] {
  const protocol = route.grpc ? " proto h2" : "";
  const check = checksReadiness ? " check check-proto h1 inter 500ms fall 1 rise 1" : "";
  return [
    `backend ${backendName(route)}`,
    ...(checksReadiness ? ["  option httpchk GET /ready?scope=process", "  timeout check 5s"] : []),
    ...servers[route.service].map((address, n) => `  server s${n} ${address}${protocol}${check}`),
  ];
}
