import type { ComponentChildren, VNode } from "preact";
import { useState } from "preact/hooks";

// In this file, `data-volatile` marks content that screenshot tests ignore.

const INITIAL_ROWS = 15;

export function Section({
  title,
  note,
  children,
}: {
  readonly title: string;
  readonly note?: string;
  readonly children: ComponentChildren;
}): VNode {
  return (
    <section class="status-section" aria-label={title}>
      <h2>
        {title} <small class="quiet">{note}</small>
      </h2>
      {children}
    </section>
  );
}

/** A line with a subject on the left and a short value on the right. */
export function Row({
  value,
  children,
}: {
  readonly value: ComponentChildren;
  readonly children: ComponentChildren;
}): VNode {
  return (
    <div class="status-row">
      <div>{children}</div>
      <span data-volatile>{value}</span>
    </div>
  );
}

/** Shows the first rows, and the others on request. */
export function Rows({
  rows,
  otherwise,
}: {
  readonly rows: readonly VNode[];
  readonly otherwise: string;
}): VNode {
  const [limit, setLimit] = useState(INITIAL_ROWS);
  return (
    <>
      {rows.slice(0, limit)}
      {rows.length === 0 && <p class="status-row quiet">{otherwise}</p>}
      {rows.length > limit && (
        <button class="button bare" onClick={() => setLimit(Infinity)}>
          Show {rows.length - limit} more
        </button>
      )}
    </>
  );
}

export function Headline({
  problem,
  otherwise,
}: {
  readonly problem: string | undefined;
  readonly otherwise: string;
}): VNode {
  return (
    <h1 class="health" data-volatile>
      <i class={problem ? "pulse bad" : "pulse good"} />
      {problem ?? otherwise}
    </h1>
  );
}
