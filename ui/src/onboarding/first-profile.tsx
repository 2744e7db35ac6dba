import type { VNode } from "preact";
import { useEffect } from "preact/hooks";

import { linkTo } from "../address/router.ts";
import { fetchProfileStats, profileStats } from "../api/profile-stats.ts";
import { session } from "../api/session.ts";
import { useQuery } from "../api/use-query.ts";
import { after } from "../browser/clock.ts";
import { useMediaQuery } from "../browser/layout.ts";
import { Icon } from "../controls/icon.tsx";
import { advanceNow } from "../time/use-time-range.ts";
import { Illustration } from "./illustration.tsx";
import { SendInstructions } from "./send-instructions.tsx";
import "./first-profile.css";

const POLL_MS = 1000;
const ANIMATION_MS = 1400;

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
