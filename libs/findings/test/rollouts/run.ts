/**
 * Arranges real recordings into random histories of a fleet, and counts the wrong alerts:
 *
 *   npm run suite -- rollouts [--seed 4000000] [--harmless 200] [--regressions 100] [--verbose]
 *
 * Each history is examined every five minutes, and any alert at any time counts. The exit code is 1
 * if over 1% of the harmless releases alert, if under 90% of the regressions do, or if one of them
 * is ever called faster. Use seeds below 10,000 to work on the method, and others for its rates.
 */
import { parseArgs } from "node:util";

import { CheckedService } from "../checked-service.ts";
import { type History, NEW, randomHistory, RELEASE_MINUTE } from "./history.ts";
import { loadPrograms } from "./programs.ts";

const { values } = parseArgs({
  options: {
    seed: { type: "string", default: "4000000" },
    harmless: { type: "string", default: "200" },
    regressions: { type: "string", default: "100" },
    verbose: { type: "boolean", default: false },
  },
});
const [harmlessCount, regressionCount] = [Number(values.harmless), Number(values.regressions)];
const programs = loadPrograms();
const counts = { alarms: 0, missed: 0, faster: 0 };

for (let number = 0; number < harmlessCount + regressionCount; number++) {
  const [seed, isRegression] = [Number(values.seed) + number, number >= harmlessCount];
  const history = randomHistory(seed, programs, isRegression);
  const { blamed, verdicts, story } = follow(history);
  const faults = {
    alarms: !isRegression && blamed.size > 0,
    missed: isRegression && [...blamed].join() !== NEW,
    faster: isRegression && verdicts.has("faster"),
  };
  const found = (["alarms", "missed", "faster"] as const).filter((fault) => faults[fault]);
  for (const fault of found) counts[fault]++;
  if (found.length > 0 || values.verbose)
    say(`seed ${seed} (${found.join() || "right"}): ${JSON.stringify(history.setup)}\n${story.join("\n")}`);
}
say(`${counts.alarms} of ${harmlessCount} harmless releases sent an alert.`);
say(
  `${regressionCount - counts.missed} of ${regressionCount} regressions sent one for the right release and no other.`,
);
say(`${counts.faster} of them were called faster.`);
const failedCount = [
  counts.alarms > harmlessCount / 100,
  counts.missed > regressionCount / 10,
  counts.faster > 0,
].filter(Boolean).length;
say(`${3 - failedCount} passed, ${failedCount} failed`);
process.exitCode = failedCount > 0 ? 1 : 0;

function follow(history: History) {
  const service = new CheckedService(history);
  const [blamed, verdicts] = [new Set<string>(), new Set<string>()];
  const story = new Map<string, string>();
  for (let minute = RELEASE_MINUTE + 5; minute <= history.endMinute; minute += 5) {
    const tell = (key: string, text: string) =>
      story.has(key) || story.set(key, `  ${minute}: ${key}. ${text}`);
    const { releases } = service.refresh(minute).report.services[0]!;
    const latest = releases.findLast(({ version }) => version === NEW)?.finding;
    if (latest) verdicts.add(latest.verdict);
    if (latest) tell(latest.verdict, latest.summary);
    for (const { release, finding, endMs } of service.findings(minute)) {
      if (endMs > 0 || !(release || finding.drift)) continue;
      blamed.add(release?.version ?? "drift");
      tell(`alert for ${release?.version ?? "drift"}`, finding.summary);
    }
  }
  return { blamed, verdicts, story: [...story.values()] };
}

function say(text: string): void {
  process.stdout.write(`${text}\n`);
}
