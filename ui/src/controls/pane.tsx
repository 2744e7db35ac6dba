import type { Estimate } from "@hearth/analysis/estimate";
import type { Json } from "@hearth/reports/text/api";
import { describeDetectionLimit } from "@hearth/reports/text/estimates";
import type { ComponentChildren, VNode } from "preact";

import { ApiError } from "../api/http.ts";
import type { Query } from "../api/use-query.ts";
import { onDemand } from "./on-demand.tsx";

const RejectedQuery = onDemand(async () => (await import("./rejected-query.tsx")).RejectedQuery);

export interface PaneProps<T> {
  readonly query: Query<T>;
  readonly class?: string;
  readonly children: (data: T) => ComponentChildren;
}

/**
 * Shows a query's result or error. During a reload, the old result stays on screen, with a loading
 * indicator along its top edge.
 */
export function Pane<T>({ query, class: className, children }: PaneProps<T>): VNode {
  const { data, error, isLoading, retry } = query;
  return (
    <div class={className} aria-busy={isLoading}>
      {error ? <ErrorState error={error} onRetry={retry} /> : data !== undefined && children(data)}
    </div>
  );
}

/** Explains why there is nothing to show. The children should offer an action that helps. */
export function EmptyState({
  title,
  children,
}: {
  readonly title: string;
  readonly children?: ComponentChildren;
}): VNode {
  return (
    <div class="state">
      <h2>{title}</h2>
      {children}
    </div>
  );
}

/** For an empty result that was estimated from some samples, says how much it may have missed. */
export function EstimateCaveat({
  estimate,
}: {
  readonly estimate: Json<Estimate> | undefined;
}): VNode | undefined {
  return estimate && <p class="quiet grow">This {describeDetectionLimit(estimate as Estimate)}.</p>;
}

export function ErrorState({
  error,
  onRetry,
}: {
  readonly error: Error;
  readonly onRetry: () => void;
}): VNode {
  const state = (
    <div class="state" role="alert">
      <h2>This could not be loaded</h2>
      <p>{error.message}</p>
      {error instanceof ApiError && (
        <p class="quiet">
          Code: {error.code}
          {error.requestId && ` · Request ID: ${error.requestId}`}
        </p>
      )}
      <button class="button" onClick={onRetry}>
        Try again
      </button>
    </div>
  );
  const isRejected = error instanceof ApiError && error.code === "invalid_argument";
  return isRejected ? <RejectedQuery message={error.message}>{state}</RejectedQuery> : state;
}
