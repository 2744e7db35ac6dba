import type { VNode } from "preact";
import { useMemo } from "preact/hooks";

const WIDTH = 1440;
const ROW_HEIGHT = 20;
const ROW_COUNT = 10;

interface Bar {
  readonly x: number;
  readonly width: number;
  readonly row: number;
  readonly seed: number;
}

/** A decorative flame graph. It is gray until `isLit` is set, then turns orange from the bottom. */
export function Illustration({ isLit }: { readonly isLit: boolean }): VNode {
  const bars = useMemo(() => withDescendants({ x: 0, width: WIDTH + 1, row: 0, seed: 4.2 }), []);
  return (
    <svg
      class={isLit ? "illustration lit" : "illustration"}
      viewBox={`0 0 ${WIDTH} ${ROW_COUNT * ROW_HEIGHT}`}
      preserveAspectRatio="none"
      aria-hidden="true"
    >
      {bars.map(({ x, width, row, seed }) => (
        <rect
          x={x}
          y={(ROW_COUNT - 1 - row) * ROW_HEIGHT}
          width={width - 1}
          height={ROW_HEIGHT - 1}
          style={{ "--row": row, "--heat": 0.4 + 0.6 * noise(seed) }}
        />
      ))}
    </svg>
  );
}

function withDescendants(bar: Bar): Bar[] {
  const { x, width, row, seed } = bar;
  if (row >= ROW_COUNT || width < 5) return [];
  const bars = [bar];
  let offset = width * 0.02 * noise(seed + 0.3);
  for (let index = 0; offset < width * 0.97; index++) {
    const span = Math.min(width - offset, width * (0.12 + 0.75 * noise(seed * 3.1 + index)));
    const child = { x: x + offset, width: span * 0.97, row: row + 1, seed: seed * 1.7 + index + 1.11 };
    if (noise(seed * 7.7 + index * 1.3) > 0.16 + row * 0.022) bars.push(...withDescendants(child));
    offset += span;
  }
  return bars;
}

/** Returns a repeatable number between 0 and 1 that looks random. */
function noise(seed: number): number {
  const value = Math.sin(seed * 127.1) * 43758.5453;
  return value - Math.floor(value);
}
