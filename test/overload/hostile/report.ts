import type { Client } from "./client.ts";
import type { FirstTry, RequestKind } from "./good-tenant.ts";

const MIN_SUCCESS = 0.99;
const MAX_MEMORY_SHARE = 0.95;
const MAX_LISTED = 10;

export interface Results {
  /** Says how the server ended, if it did. */
  readonly death: string | undefined;
  readonly limitBytes: number;
  /**
   * The number of blocks that compaction has written for the good tenant in each half of the run.
   */
  readonly mergedBlocks: readonly number[];
  readonly peakResidentBytes: number;
  readonly peakCgroupBytes: number;
  readonly attacks: ReadonlyMap<string, Client["outcomes"]>;
  readonly firstTries: readonly FirstTry[];
  readonly acknowledgedCount: number;
  readonly losses: readonly string[];
}

/** Returns the report, and whether the server has passed. */
export function report(results: Results, isVerbose: boolean): { text: string; hasPassed: boolean } {
  const { death, attacks, firstTries, losses } = results;
  const idle = [...attacks].filter(([, outcomes]) => outcomes.size === 0).map(([name]) => name);
  const mib = (bytes: number): number => Math.round(bytes / 2 ** 20);
  const verdicts = [
    {
      isRight: results.peakResidentBytes <= MAX_MEMORY_SHARE * results.limitBytes,
      text: `peak memory: ${mib(results.peakResidentBytes)} MiB resident, ${mib(results.peakCgroupBytes)} MiB charged to the cgroup with its page cache`,
    },
    {
      isRight: results.mergedBlocks.every((count) => count > 0),
      text: `blocks merged in each half: ${results.mergedBlocks.join(", ") || "not checked in a short run"}`,
    },
    successOf("probe", firstTries),
    { isRight: death === undefined, text: `the server ${death ?? "kept running"}` },
    {
      isRight: losses.length === 0,
      text: `${results.acknowledgedCount} profiles acknowledged, ${losses.length} losses`,
    },
    successOf("push", firstTries),
    successOf("query", firstTries),
    { isRight: idle.length === 0, text: `attacks without any outcome: ${idle.join(", ") || "none"}` },
  ];
  const lines = [
    "Attacks:",
    ...[...attacks].flatMap(([name, outcomes]) => describeAttack(name, outcomes, isVerbose)),
    "Failures of the good tenant:",
    ...describeFailures(firstTries),
    ...losses.slice(0, MAX_LISTED).map((loss) => `  loss: ${loss}`),
    "",
    ...verdicts.map(({ isRight, text }) => `${isRight ? "ok   " : "WRONG"} ${text}`),
  ];
  return { text: lines.join("\n"), hasPassed: verdicts.every(({ isRight }) => isRight) };
}

function successOf(kind: RequestKind, firstTries: readonly FirstTry[]): { isRight: boolean; text: string } {
  const tries = firstTries.filter((each) => each.kind === kind);
  const goodCount = tries.filter(({ failure }) => failure === undefined).length;
  const durations = tries.map(({ durationMs }) => Math.round(durationMs)).toSorted((a, b) => a - b);
  const share = goodCount / tries.length;
  return {
    isRight: share >= (kind === "probe" ? 1 : MIN_SUCCESS),
    text:
      `${kind}: ${goodCount} of ${tries.length} succeeded at the first try (${(100 * share).toFixed(2)}%); ` +
      `median ${durations[durations.length >> 1]} ms, slowest ${durations.at(-1)} ms`,
  };
}

function describeAttack(name: string, outcomes: Client["outcomes"], isVerbose: boolean): string[] {
  const counts = [...outcomes].map(([outcome, { count }]) => `${outcome} ×${count}`);
  const examples = [...outcomes]
    .filter(([, { example }]) => isVerbose && example !== "")
    .map(([outcome, { example }]) => `      ${outcome}: ${oneLine(example)}`);
  return [`  ${name.padEnd(31)} ${counts.join(", ")}`, ...examples];
}

/** Groups the failures that differ only in their numbers, and says when each kind occurred. */
function describeFailures(firstTries: readonly FirstTry[]): string[] {
  const failed = firstTries.filter(({ failure }) => failure !== undefined);
  const groups = Map.groupBy(
    failed,
    ({ kind, failure }) => kind + failure!.replaceAll(/(?<==)\w+/gu, "").slice(0, 140),
  );
  const lines = [...groups.values()].map((group) => {
    const when = spansOf(group.map(({ second }) => second));
    return `  ${group[0]!.kind} ×${group.length} at ${when} s: ${oneLine(group[0]!.failure!)}`;
  });
  return lines.length > 0 ? lines : ["  none"];
}

/** Writes seconds as ranges, such as `3-5, 9`. */
function spansOf(seconds: readonly number[]): string {
  const all = new Set(seconds.toSorted((a, b) => a - b));
  const ends = [...all].filter((second) => !all.has(second + 1));
  const spans = [...all]
    .filter((second) => !all.has(second - 1))
    .map((start, index) => (start === ends[index] ? `${start}` : `${start}-${ends[index]}`));
  return spans.slice(0, MAX_LISTED).join(", ") + (spans.length > MAX_LISTED ? ", …" : "");
}

function oneLine(text: string): string {
  return text.replaceAll(/\s+/gu, " ").slice(0, 240);
}
