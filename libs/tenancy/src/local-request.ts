import type { IncomingHttpHeaders } from "node:http";
import { isIPv4 } from "node:net";

/** Matches the headers that proxies add to a request when they pass it on. */
const FORWARDING_HEADER =
  /^(?:via|forwarded(?:-.*)?|x-(?:original-)?forwarded(?:-.*)?|.*-(?:real|client|connecting)-ip|x-(?:envoy|grafana)-.*)$/u;

/**
 * Returns whether a request was made on this machine and sent straight to the server. The address
 * alone does not show that, because a proxy on this machine, such as Grafana's, connects from a
 * loopback address on behalf of anybody.
 */
export function isDirectAndLocal(remoteAddress: string | undefined, headers: IncomingHttpHeaders): boolean {
  const hosts = [authorityOf(headers), headers.host ?? "localhost"];
  return (
    isLoopback(remoteAddress ?? "") &&
    hosts.every((host) => isLoopback(hostName(host))) &&
    !Object.keys(headers).some((name) => FORWARDING_HEADER.test(name))
  );
}

/** Returns whether a host name or an IP address always refers to this machine. */
export function isLoopback(host: string): boolean {
  const address = host.replace(/^\[(.*)\]$/u, "$1").replace(/^::ffff:/u, "");
  return address === "localhost" || address === "::1" || (isIPv4(address) && address.startsWith("127."));
}

/** Returns the `Host` header, or its equivalent in HTTP/2. */
export function authorityOf(headers: IncomingHttpHeaders): string {
  return headers[":authority"]?.toString() ?? headers.host ?? "";
}

/** Returns the host name of an authority in lower case and without its port. */
export function hostName(authority: string): string {
  return authority.toLowerCase().replace(/:\d*$/u, "");
}
