/*
 * The labels in which senders name themselves, and the names that the SDKs put there. This part of
 * the table in `senders.ts` is a file of its own, so that the browser need not load the rest.
 */

export interface SenderNames {
  /** Its values of the parameter `spyName`, and of {@link SPY_LABELS}. */
  readonly spyNames?: readonly string[];
  /** The name of its OpenTelemetry scope contains this text. */
  readonly scope?: string;
}

/** The UI shows the key beside a service. */
export const SDK_NAMES = {
  Go: { spyNames: ["gospy"], scope: "pyroscope/go" },
  Java: { spyNames: ["javaspy"], scope: "pyroscope/java" },
  "Node.js": { spyNames: ["nodespy"], scope: "pyroscope/node" },
  Python: { spyNames: ["pyspy"], scope: "pyroscope/python" },
  Ruby: { spyNames: ["rbspy"], scope: "pyroscope/ruby" },
  Rust: { spyNames: ["pyroscope-rs"], scope: "pyroscope/rust" },
  ".NET": { spyNames: ["dotnetspy"], scope: "pyroscope/dotnet" },
  PHP: { spyNames: ["phpspy"] },
  eBPF: { spyNames: ["ebpfspy"] },
} satisfies Record<string, SenderNames>;

/** The label under which `/ingest` stores `spyName`. "Spy" is Pyroscope's word for a profiler. */
export const SPY_LABEL = "pyroscope_spy";
/** The .NET SDK uses the second spelling. */
export const SPY_LABELS: readonly string[] = [SPY_LABEL, "spy_name"];
/** Newer senders may set only the name of their OpenTelemetry scope. */
export const SENDER_LABELS: readonly string[] = [...SPY_LABELS, "otel.scope.name", "otel_scope_name"];

/** Returns the value of a label, and undefined or an empty string if it is not set. */
export type LabelValues = (name: string) => string | undefined;

/** Returns the first entry of a table that the labels name. A spy's name goes before a scope. */
export function namedBy<T extends SenderNames>(
  valueOf: LabelValues,
  entries: readonly (readonly [string, T])[],
): readonly [string, T] | undefined {
  return SENDER_LABELS.map((name) => valueOf(name) ?? "")
    .map((value) =>
      entries.find(
        ([, { spyNames, scope }]) => spyNames?.includes(value) || (scope && value.includes(scope)),
      ),
    )
    .find(Boolean);
}

/** Returns the language that a profile's labels reveal, or "" if they don't. */
export function languageOf(valueOf: LabelValues): string {
  return namedBy(valueOf, Object.entries(SDK_NAMES))?.[0] ?? "";
}
