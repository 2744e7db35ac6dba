import { commonTypeId } from "@hearth/labels/known-types";

import { install } from "../installation.ts";
import { lastLines } from "../shell.ts";
import type { Outcome } from "../summary.ts";
import { failureOf, runProgram, type TrialContext } from "../trial.ts";
import type { Calibration } from "./calibrations.ts";
import { checkViews } from "./measure.ts";
import { parseReadings, type Reading } from "./truth.ts";
import { fetchTotals, fetchViews } from "./views.ts";

/** The SDKs keep their default intervals, and Node.js needs this long for three uploads. */
const RUN_SECONDS = 185;
const DEFAULT_MARGINS = { warmUpMs: 35_000, tailMs: 20_000 };

/** Installs the programs one by one, runs them all at once, and checks their charts. */
export async function calibrate(
  calibrations: readonly Calibration[],
  context: TrialContext,
  signal: AbortSignal,
): Promise<Outcome[]> {
  const outcomes: Outcome[] = [];
  const installed = [];
  for (const calibration of calibrations) {
    context.onProgress(`${calibration.name}: installing`);
    try {
      installed.push({ calibration, dir: await install(calibration.installation, context.cacheDir, signal) });
    } catch (error) {
      outcomes.push(failureOf(calibration.name, error, signal));
    }
  }
  if (installed.length > 0) context.onProgress(`Calibrating for ${RUN_SECONDS} seconds.`);
  const env = { ...context.env, RUN_SECONDS: String(RUN_SECONDS) };
  const outputs = installed.map(({ calibration, dir }) =>
    runProgram(calibration, dir, { ...context, env }, signal),
  );
  await Promise.allSettled(outputs);
  for (const [index, { calibration }] of installed.entries()) {
    try {
      const readings = readingsOf(await outputs[index]!);
      outcomes.push(await checkCharts(calibration, readings, context, signal));
    } catch (error) {
      outcomes.push(failureOf(calibration.name, error, signal));
    }
  }
  return outcomes;
}

/** @throws if the program printed no readings. */
export function readingsOf(output: string): Reading[] {
  const readings = parseReadings(output);
  if (readings.length === 0) throw new Error(`the program printed no readings\n${lastLines(output)}`);
  return readings;
}

/** Compares the charts of a program that has ended with its readings. */
export async function checkCharts(
  { name, measures, unmeasured, margins = DEFAULT_MARGINS }: Calibration,
  readings: readonly Reading[],
  { url, readToken }: Pick<TrialContext, "url" | "readToken">,
  signal: AbortSignal,
): Promise<Outcome> {
  const [firstUnixMs, endUnixMs] = [Math.round(readings[0]!.unixMs), Math.round(readings.at(-1)!.unixMs)];
  const steady = { fromMs: firstUnixMs + margins.warmUpMs, toMs: endUnixMs - margins.tailMs };
  // The steps begin with the range, so that even a short run has a whole one of each length.
  const scope = { url, token: readToken, service: name, startUnixMs: steady.fromMs, endUnixMs };
  const verdicts = [];
  for (const measure of measures)
    verdicts.push(checkViews(measure, await fetchViews(scope, measure, steady, signal), readings));
  for (const { profileTypeId: id } of (await fetchTotals(scope, signal)).profileTypes) {
    if (!measures.some(({ profileType }) => profileType === commonTypeId(id)) && !unmeasured?.test(id))
      verdicts.push({ isMet: false, message: `${id} arrived, but has no measure` });
  }
  const metCount = verdicts.filter(({ isMet }) => isMet).length;
  const lines = [
    `${metCount} of ${verdicts.length} types are as expected`,
    ...verdicts.map(({ message }) => message),
  ];
  return { name, status: metCount === verdicts.length ? "passed" : "failed", message: lines.join("\n") };
}
