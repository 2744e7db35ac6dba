/*
 * Rises that begin together may have nothing to do with each other, such as a leak on a host whose
 * threads wait. Only their samples can tell, so these are read for the rises that coincide.
 */
import { HOUR_MS } from "@hearth/runtime/time-units";

import { matcher } from "../changes/workloads.ts";
import type { AnomalyCheck, AnomalyCode, CheckRecord, DueCheck, ServiceAndType } from "../checks/check.ts";
import { ANOMALY } from "../thresholds.ts";
import { isRegression } from "../verdicts.ts";
import type { TypedEvent } from "./incidents.ts";

/** Compares the code of one service's events, and collects the checks that it needs for that. */
export class SharedCode {
  readonly #serviceName: string;
  readonly #matchers: readonly string[];
  readonly #recordsOf: (subject: ServiceAndType) => readonly CheckRecord[];
  readonly #codes = new Map<TypedEvent, AnomalyCode | undefined>();
  readonly due: DueCheck<AnomalyCheck>[] = [];

  /** @param matchers - those of the request, which narrow down the service's series. */
  constructor(
    serviceName: string,
    matchers: readonly string[],
    recordsOf: (subject: ServiceAndType) => readonly CheckRecord[],
  ) {
    this.#serviceName = serviceName;
    this.#matchers = [matcher("service_name", "=", serviceName), ...matchers];
    this.#recordsOf = recordsOf;
  }

  /**
   * Tells whether the function that has one rise is on the call path of the other, or whether both
   * are spread evenly, as with more traffic. Rises whose code is not known yet share none.
   */
  isSharedBy(one: TypedEvent, other: TypedEvent): boolean {
    const [a, b] = [this.#codeOf(one), this.#codeOf(other)];
    if (!a?.callPath || !b?.callPath) return false;
    const leadsThrough = ({ callPath }: AnomalyCode, { line }: AnomalyCode): boolean =>
      line !== undefined && callPath!.frames.includes(line.functionName);
    return leadsThrough(a, b) || leadsThrough(b, a) || (a.callPath.isEven && b.callPath.isEven);
  }

  #codeOf(event: TypedEvent): AnomalyCode | undefined {
    const { finding } = event;
    if (isRegression(finding) && finding?.explanation?.line) return finding.explanation;
    if (!this.#codes.has(event)) this.#codes.set(event, this.#check(event));
    return this.#codes.get(event);
  }

  /** Returns the latest result, which serves until the check has been repeated. */
  #check(event: TypedEvent): AnomalyCode | undefined {
    const subject = { serviceName: this.#serviceName, profileTypeId: event.profileTypeId };
    const check = this.#plan(event);
    const known = this.#recordsOf(subject)
      .filter((record) => record.type === "anomaly")
      .find(({ key, timeMs }) => key === check.key && timeMs === check.timeMs);
    if (!known || Math.abs(known.b.end - check.b.end) >= ANOMALY.lastingMs)
      this.due.push({ ...subject, check, isRetrospective: false, priority: known ? 2 : 0 });
    return known;
  }

  #plan({ timeMs, before, after, place, matchers = [] }: TypedEvent): AnomalyCheck {
    const selectorOf = (own: readonly string[]): string => `{${[...this.#matchers, ...own].join()}}`;
    const isAgainstPeers = place?.type === "new instance";
    const labelSelector = selectorOf(matchers);
    return {
      type: "anomaly",
      key: `anomaly ${labelSelector}`,
      timeMs,
      a: {
        // The last matcher selects the place.
        labelSelector: isAgainstPeers ? selectorOf(matchers.slice(0, -1)) : labelSelector,
        start: Math.floor(Math.max(before.startMs, before.endMs - HOUR_MS)),
        end: Math.ceil(before.endMs),
      },
      b: {
        labelSelector,
        start: Math.floor(Math.max(after.startMs, after.endMs - HOUR_MS)),
        end: Math.ceil(after.endMs),
      },
      isAgainstPeers,
    };
  }
}
