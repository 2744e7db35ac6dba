// Builds Grafana's requests, each with a check of its response.
import { create, type DescMessage, type MessageInitShape, toBinary } from "@bufbuild/protobuf";
import { QuerierService } from "@hearth/proto/querier/v1";

import { INTERVAL_MS, serviceName } from "./load.ts";
import type { Kind } from "./resample.ts";
import { chartTotal, diffTotals, elementsOf, flameGraphTotals } from "./responses.ts";

const METHODS = QuerierService.method;
const PROFILE_TYPES: Record<Kind, string> = {
  cpu: "process_cpu:cpu:nanoseconds:cpu:nanoseconds",
  heap: "memory:alloc_space:bytes:space:bytes",
};
/** A CPU profile has two types, and a heap profile has four. */
const TYPES_PER_SERVICE = 6;
const MAX_NODES = 16_384;

/** Selects the profiles of one service, or of all if `service` is undefined. */
export interface Scope {
  readonly service: number | undefined;
  readonly kind: Kind;
  readonly startUnixMs: number;
  readonly endUnixMs: number;
}

/** A correct total lies within these inclusive bounds. They differ while a push is in flight. */
export interface Bounds {
  readonly min: number;
  readonly max: number;
}

export interface Question {
  /** The name of a method of `QuerierService`. */
  readonly method: string;
  readonly body: Uint8Array;
  /** @throws if the uncompressed response is corrupt or wrong. */
  check(response: Uint8Array, boundsOf: (scope: Scope) => Bounds): void;
}

export function flameGraph(scope: Scope, maxNodes = MAX_NODES): Question {
  return {
    ...requestOf(METHODS.selectMergeStacktraces, { ...selectionOf(scope), maxNodes: BigInt(maxNodes) }),
    check(response, boundsOf) {
      const { stated, ofNodes } = flameGraphTotals(response);
      const bounds = boundsOf(scope);
      checkWithin(stated, bounds);
      checkWithin(ofNodes, bounds);
    },
  };
}

export function diff({ left, right }: { left: Scope; right: Scope }): Question {
  const sideOf = (scope: Scope) => ({ ...selectionOf(scope), maxNodes: BigInt(MAX_NODES) });
  return {
    ...requestOf(METHODS.diff, { left: sideOf(left), right: sideOf(right) }),
    check(response, boundsOf) {
      const totals = diffTotals(response);
      checkWithin(totals.left, boundsOf(left));
      checkWithin(totals.right, boundsOf(right));
    },
  };
}

export function chart(scope: Scope, groupBy: string[] = [], stepMs = INTERVAL_MS): Question {
  const widened = (ms: number): Scope => ({
    ...scope,
    startUnixMs: scope.startUnixMs - ms,
    endUnixMs: scope.endUnixMs + ms,
  });
  return {
    ...requestOf(METHODS.selectSeries, { ...selectionOf(scope), groupBy, step: stepMs / 1000 }),
    check(response, boundsOf) {
      // Servers differ in how they count the profiles in the first and last steps.
      const min = 0.999 * boundsOf(widened(-2 * stepMs)).min;
      const max = 1.02 * boundsOf(widened(2 * stepMs)).max;
      checkWithin(chartTotal(response), { min, max });
    },
  };
}

export function podList(scope: Scope, podCount: number): Question {
  const matchers = [selectorOf(scope, [`__profile_type__="${PROFILE_TYPES[scope.kind]}"`])];
  const { names } = METHODS.labelValues.output.field;
  return {
    ...requestOf(METHODS.labelValues, { name: "pod", matchers, ...rangeOf(scope) }),
    check: (response) => checkWithin(elementsOf(response, names).length, { min: podCount, max: podCount }),
  };
}

export function serviceList(scope: Scope, serviceCount: number): Question {
  const count = TYPES_PER_SERVICE * serviceCount;
  const { labelsSet } = METHODS.series.output.field;
  return {
    ...requestOf(METHODS.series, { labelNames: ["service_name", "__profile_type__"], ...rangeOf(scope) }),
    check: (response) => checkWithin(elementsOf(response, labelsSet).length, { min: count, max: count }),
  };
}

function requestOf<Input extends DescMessage>(
  { name, input }: { name: string; input: Input },
  request: MessageInitShape<Input>,
) {
  return { method: name, body: toBinary(input, create(input, request)) };
}

function selectionOf(scope: Scope) {
  return { profileTypeID: PROFILE_TYPES[scope.kind], labelSelector: selectorOf(scope), ...rangeOf(scope) };
}

function selectorOf({ service }: Scope, others: readonly string[] = []): string {
  const matchers = service === undefined ? others : [...others, `service_name="${serviceName(service)}"`];
  return `{${matchers.join()}}`;
}

function rangeOf({ startUnixMs, endUnixMs }: Scope) {
  return { start: BigInt(startUnixMs), end: BigInt(endUnixMs) };
}

function checkWithin(value: number, { min, max }: Bounds): void {
  if (value >= min && value <= max) return;
  throw new Error(`got ${value}, not ${max > min ? `${min} to ${max}` : min}`);
}
