import type { VNode } from "preact";
import { useEffect, useMemo } from "preact/hooks";

import { linkTo } from "../address/router.ts";
import { fetchProfileStats, profileStats } from "../api/profile-stats.ts";
import { session } from "../api/session.ts";
import { useQuery } from "../api/use-query.ts";
import { after } from "../browser/clock.ts";
import { useMediaQuery } from "../browser/layout.ts";
import { Icon } from "../controls/icon.tsx";
import { advanceNow } from "../time/use-time-range.ts";
import { SendInstructions } from "./send-instructions.tsx";

import "./first-profile.css";

const POLL_MS = 1500;
const ANIMATION_MS = 1400;

const WIDTH = 1440;
const ROW_HEIGHT = 20;
const ROW_COUNT = 10;

/** Explains how to send a profile, and gives way to the list of services when one arrives. */
export function FirstProfile(): VNode {
  const { data: stats, error } = useQuery(["first profile"], fetchProfileStats, { refreshMs: POLL_MS });
  const hasArrived = stats?.hasProfiles ?? false;
  const delayMs = useMediaQuery("(prefers-reduced-motion: reduce)") ? 0 : ANIMATION_MS;
  const showServices = (): void => {
    advanceNow();
    profileStats.set(stats);
  };
  useEffect(() => (hasArrived ? after(delayMs, showServices) : undefined), [hasArrived]);
  return (
    <>
      <div class="first-profile">
        <div class="first-profile-text">
          <h1>Send your first profile</h1>
          <p>
            A profile shows which functions use CPU time or memory, and how much. Point an agent at this
            server, or push a file.
          </p>
          <div class="listening" role="status">
            {hasArrived ? <Icon name="check" /> : !error && <i class="pulse" />}
            {hasArrived
              ? "The first profile has arrived"
              : (error?.message ?? "Listening for the first profile")}
          </div>
          <p>
            Already sending?{session.value && " Check that the agent has a valid token."}{" "}
            <a class="link" href={linkTo("status")}>
              See whether profiles were rejected
            </a>
            .
          </p>
          <p>
            To see every pod of a cluster, or every program of a Linux host, without changing any code, choose
            eBPF.
          </p>
          <p>
            You can also{" "}
            <a class="link" href={linkTo("file")}>
              open a file
            </a>{" "}
            without storing it.
          </p>
          <p>
            The quickest way to see real data is to let the server profile itself. Restart it with{" "}
            <code>-self-profiling.enabled</code>.
          </p>
        </div>
        <SendInstructions />
      </div>
      <Illustration isLit={hasArrived} />
    </>
  );
}

interface Bar {
  readonly x: number;
  readonly width: number;
  readonly row: number;
  readonly seed: number;
}

/** A decorative flame graph. It is gray until `isLit` is set, then turns orange from the bottom. */
function Illustration({ isLit }: { readonly isLit: boolean }): VNode {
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
