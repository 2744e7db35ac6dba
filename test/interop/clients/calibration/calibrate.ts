import { commonTypeId } from "@hearth/labels/known-types";

import { install } from "../installation.ts";
import { lastLines } from "../shell.ts";
import type { Outcome } from "../summary.ts";
import { failureOf, runProgram, type TrialContext } from "../trial.ts";
import type { Calibration } from "./calibrations.ts";
import { checkViews } from "./measure.ts";
import { parseReadings } from "./truth.ts";
import { fetchTotals, fetchViews } from "./views.ts";

/** The SDKs keep their default intervals, and Node.js needs this long for three uploads. */
const RUN_SECONDS = 185;
/** These parts of a run contain the program's setup, or may not have been uploaded. */
const WARM_UP_MS = 35_000;
const TAIL_MS = 20_000;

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
      outcomes.push(await checkCharts(calibration, await outputs[index]!, context, signal));
    } catch (error) {
      outcomes.push(failureOf(calibration.name, error, signal));
    }
  }
  return outcomes;
}

async function checkCharts(
  { name, measures }: Calibration,
  output: string,
  { url, readToken }: TrialContext,
  signal: AbortSignal,
): Promise<Outcome> {
  const readings = parseReadings(output);
  if (readings.length === 0) throw new Error(`the program printed no readings\n${lastLines(output)}`);
  const [startUnixMs, endUnixMs] = [Math.round(readings[0]!.unixMs), Math.round(readings.at(-1)!.unixMs)];
  const scope = { url, token: readToken, service: name, startUnixMs, endUnixMs };
  const steady = { fromMs: startUnixMs + WARM_UP_MS, toMs: endUnixMs - TAIL_MS };
  const verdicts = [];
  for (const measure of measures)
    verdicts.push(checkViews(measure, await fetchViews(scope, measure, steady, signal), readings));
  for (const { profileTypeId: id } of (await fetchTotals(scope, signal)).profileTypes) {
    if (!measures.some(({ profileType }) => profileType === commonTypeId(id)))
      verdicts.push({ isMet: false, message: `${id} arrived, but has no measure` });
  }
  const metCount = verdicts.filter(({ isMet }) => isMet).length;
  const lines = [
    `${metCount} of ${verdicts.length} types are as expected`,
    ...verdicts.map(({ message }) => message),
  ];
  return { name, status: metCount === verdicts.length ? "passed" : "failed", message: lines.join("\n") };
}
