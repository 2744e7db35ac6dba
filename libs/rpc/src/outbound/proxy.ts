import { BlockList, isIP } from "node:net";
import { FailedPreconditionError } from "@hearth/errors";

const LOOPBACK = /^(?:localhost|127\.[\d.]+|\[::1\])$/u;

/**
 * Returns the URL of the proxy through which to reach `url`, or undefined to connect directly.
 *
 * @throws {FailedPreconditionError} if the proxy's address is malformed.
 */
export function proxyFor(url: URL, env = process.env): string | undefined {
  const read = (name: string): string => env[name.toLowerCase()] ?? env[name] ?? "";
  const name = url.protocol === "https:" && read("HTTPS_PROXY") !== "" ? "HTTPS_PROXY" : "HTTP_PROXY";
  const address = read(name);
  if (address === "" || LOOPBACK.test(url.hostname)) return undefined;
  const exceptions = read("NO_PROXY").match(/[^\s,]+/gu) ?? [];
  if (exceptions.some((entry) => covers(entry.toLowerCase(), url))) return undefined;
  const proxy = URL.parse(address.includes("://") ? address : `http://${address}`);
  if (proxy) return proxy.href;
  // The address is left out, because it may contain a password.
  throw new FailedPreconditionError(`${name} must be a URL such as http://proxy:3128`);
}

/** Matches a `NO_PROXY` entry. Unlike Node, we accept CIDR ranges, as Pyroscope does through Go. */
function covers(entry: string, { hostname, port, protocol }: URL): boolean {
  const [network = "", bits] = entry.split("/");
  if (isIP(network) === 0) {
    const suffix = entry.replace(/^\*?\.?/u, ".");
    const names = [hostname, `${hostname}:${port || (protocol === "https:" ? 443 : 80)}`];
    return entry === "*" || names.some((name) => `.${name}`.endsWith(suffix));
  }
  const [family, maxBits] = isIP(network) === 4 ? (["ipv4", 32] as const) : (["ipv6", 128] as const);
  if (bits !== undefined && !(/^\d+$/u.test(bits) && Number(bits) <= maxBits)) return false;
  const range = new BlockList();
  range.addSubnet(network, Number(bits ?? maxBits), family);
  return range.check(hostname.replaceAll(/[[\]]/gu, ""), family);
}
