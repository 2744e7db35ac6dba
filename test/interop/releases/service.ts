import type { Random } from "@hearth/runtime";

/** Describes one of the programs in `programs/`: how to run it, use it, and make it slower. */
export interface Service {
  /** The name of the folder in `programs/`. */
  readonly name: string;
  readonly tools: readonly string[];
  /** Commands that download the dependencies, into a folder that later is `$INSTALLED`. */
  readonly download: readonly string[];
  /** Commands that prepare a copy of the sources for `start`. */
  readonly build: readonly string[];
  /** The command that serves on `$PORT`, and sends profiles with the label `pod="$POD"`. */
  readonly start: string;
  readonly sourceExtension: string;
  readonly cpuProfileType: string;
  /** The mean rate for one instance. It keeps about 7% of a core busy. */
  readonly requestsPerSecond: number;
  /** How many requests an instance gets at full speed, so that its hot code is compiled. */
  readonly warmUpRequests: number;
  readonly endpoints: readonly Endpoint[];
  readonly regressions: readonly Change[];
  readonly leak?: Change & { readonly profileType: string };
}

export interface Endpoint {
  readonly name: string;
  /** The endpoint's part of the traffic, relative to the other endpoints. */
  readonly weight: number;
  readonly request: (random: Random) => Request;
}

/** A request with a body is a POST, and any other is a GET. */
export interface Request {
  readonly path: string;
  /** A string is sent as it is, and anything else as JSON. */
  readonly body?: unknown;
  /** An error status that does not count as a failure. */
  readonly expectedStatus?: number;
}

/** An edit of one function, which a release brings along. */
export interface Change {
  readonly name: string;
  /** The function's name, without its package, class or file. */
  readonly functionName: string;
  readonly file: string;
  /** The text to replace. It must occur exactly once in the file. */
  readonly before: string;
  readonly after: string;
}

export function below(limit: number, random: Random): number {
  return Math.floor(random.next() * limit);
}

export function pick<T>(items: readonly T[], random: Random): T {
  return items[below(items.length, random)] as T;
}
