import { InvalidArgumentError } from "@hearth/errors";

/** The address of one process. */
export interface Address {
  /** Name of the process, stable over restarts: as configured, or `host:port`. */
  readonly id: string;
  readonly host: string;
  readonly port: number;
  /** The name that was resolved to `host`, if any. A certificate must be valid for it. */
  readonly hostName?: string;
}

/** The addresses of a service. */
export type Target =
  | { readonly type: "static"; readonly addresses: readonly Address[] }
  /** All addresses of a host name, which is resolved periodically. */
  | { readonly type: "dns"; readonly host: string; readonly port: number }
  /** The hosts and ports in the SRV records of a name, which is resolved periodically. */
  | { readonly type: "srv"; readonly name: string; readonly resolvesHosts: boolean };

/**
 * Parses the address of a service as configured. docs/operate-cluster.md lists the formats.
 *
 * @throws {InvalidArgumentError} if the format is unknown.
 */
export function parseTarget(text: string): Target {
  const scheme = SCHEME.exec(text)?.[1];
  switch (scheme) {
    case undefined:
      return { type: "static", addresses: parseList(text) };
    case "dns:///":
    case "dns+":
    case "kubernetes:///":
      // The original's chart puts the labels of an SRV record before the name of the service.
      return {
        type: "dns",
        ...parseHostPort(text.slice(scheme.length).replace(/^_[\w-]+\._tcp\./, ""), text),
      };
    case "dnssrv+":
    case "dnssrvnoa+":
      return {
        type: "srv",
        name: parseSrvName(text.slice(scheme.length)),
        resolvesHosts: scheme === "dnssrv+",
      };
    default:
      throw new InvalidArgumentError(
        `unknown address format, use host:port,…, dns:///host:port, kubernetes:///service.namespace:port or dnssrv+name: address=${text}`,
      );
  }
}

/** A port after the name is ignored, since each record has its own. */
function parseSrvName(text: string): string {
  const name = /^([\w.-]+)(?::\d+)?$/.exec(text)?.[1];
  if (name !== undefined) return name;
  throw new InvalidArgumentError(
    `expected one name of SRV records, such as _grpc._tcp.example.com: got=${text}`,
  );
}

/** A scheme: `name:///` or `name+`. */
const SCHEME = /^([a-z]+(?::\/\/\/?|\+))/;

function parseList(text: string): Address[] {
  const addresses = text
    .split(",")
    .map((part) => part.trim())
    .filter((part) => part !== "")
    .map((part) => parseAddress(part, text));
  if (addresses.length === 0)
    throw new InvalidArgumentError("the address is empty, use host:port,… or dns:///host:port");
  const repeated = addresses.find(({ id }, index) => addresses.findIndex((other) => other.id === id) < index);
  if (repeated) throw new InvalidArgumentError(`an address is repeated: id=${repeated.id} address=${text}`);
  return addresses;
}

function parseAddress(part: string, whole: string): Address {
  const slash = part.indexOf("/");
  const { host, port } = parseHostPort(slash < 0 ? part : part.slice(0, slash), whole);
  return { id: slash < 0 ? `${host}:${port}` : part.slice(slash + 1), host, port };
}

function parseHostPort(text: string, whole: string): { host: string; port: number } {
  const [, host = "", digits = ""] = /^(\[[0-9a-fA-F:.]+\]|[^\s:/[\]]+):(\d{1,5})$/.exec(text) ?? [];
  const port = Number(digits);
  if (host === "" || port < 1 || port > 65_535) {
    throw new InvalidArgumentError(`an address must have the form host:port: got=${text} in=${whole}`);
  }
  return { host, port };
}
