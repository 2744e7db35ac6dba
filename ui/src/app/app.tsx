import { rangeProblem } from "@hearth/reports/text/time-range";
import type { ComponentChildren, VNode } from "preact";
import { useEffect, useErrorBoundary, useLayoutEffect, useRef, useState } from "preact/hooks";

import { useAddress, wantsExact } from "../address/router.ts";
import { loadConfig, may, useConfig } from "../api/config.ts";
import { serverWarning } from "../api/http.ts";
import { loadProfileStats } from "../api/profile-stats.ts";
import { pendingLoads, useQuery, visibleCalls } from "../api/use-query.ts";
import { every, monotonicMs } from "../browser/clock.ts";
import { showsUtc } from "../browser/preferences.ts";
import { useShortcut } from "../browser/shortcuts.ts";
import { useStore } from "../browser/store.ts";
import { IconButton } from "../controls/icon.tsx";
import { onDemand } from "../controls/on-demand.tsx";
import { ErrorState, Pane } from "../controls/pane.tsx";
import { Toasts } from "../controls/toast.tsx";
import { useNow, useRangeText } from "../time/use-time-range.ts";
import { Header } from "./header.tsx";
import { TenantRequired } from "./tenant.tsx";
import { preloadCommonViews, VIEWS } from "./views.ts";

import "./app.css";

const TICK_MS = 250;

const NoAccess = onDemand(async () => (await import("../account/account.tsx")).NoAccess);
const InvalidRange = onDemand(async () => (await import("./invalid-range.tsx")).InvalidRange);
const EstimateBar = onDemand(async () => (await import("../estimates/estimate-bar.tsx")).EstimateBar);
const Explanation = onDemand(async () => (await import("../estimates/estimate-bar.tsx")).Explanation);

export function App(): VNode {
  const { view, get } = useAddress();
  const { tenant } = useConfig();
  // Any component may show a time, so a change of the time zone renders them all again.
  useStore(showsUtc);
  const config = useQuery(["config"], () => loadConfig("read"));
  const main = useRef<HTMLElement>(null);
  const previousView = useRef(view);
  const title = [get("service"), view !== "service" && VIEWS[view].title, "Hearth"]
    .filter(Boolean)
    .join(" – ");

  useLayoutEffect(() => {
    document.title = title;
    // If the focused link was removed with the old view, move the keyboard focus to the new view.
    if (previousView.current !== view && document.activeElement === document.body)
      main.current?.focus({ preventScroll: true });
    previousView.current = view;
  }, [title, view]);

  return (
    <div class={VIEWS[view].fillsWindow ? "app fills-window" : "app"}>
      <button class="button skip" onClick={() => main.current?.focus()}>
        Skip to the content
      </button>
      <Header />
      <main ref={main} class="fill" tabIndex={-1}>
        <ServerWarning />
        <ResultNotes />
        <Pane class="fill" query={config}>
          {() => {
            const content = <CurrentView key={`${view} ${tenant}`} />;
            if (view === "file" || (view === "status" && may("monitor"))) return content;
            if (!may("read")) return <NoAccess need="read" />;
            return tenant ? content : <TenantRequired need="read" />;
          }}
        </Pane>
        <WaitTimer />
      </main>
      <Toasts />
    </div>
  );
}

function CurrentView(): ComponentChildren {
  const { component: Content, usesTimeRange } = VIEWS[useAddress().view];
  const [error, reset] = useErrorBoundary((error) => reportError(error));
  if (error) return <ErrorState error={error as Error} onRetry={reset} />;
  return usesTimeRange ? (
    <WithTimeRange>
      <Content />
    </WithTimeRange>
  ) : (
    <Content />
  );
}

/** Shows its children once the default time range is known, and only if the range is valid. */
function WithTimeRange({ children }: { readonly children: ComponentChildren }): VNode {
  const stats = useQuery(["profile stats"], loadProfileStats);
  // By the time the statistics arrive, the current view has the scripts that it needs.
  useEffect(() => (stats.data ? preloadCommonViews() : undefined), [stats.data]);
  // Ignore the lookback limit. The server trims a range that starts too far back, so an old link
  // can still show the part of its range that is within the limit.
  const problem = rangeProblem(useRangeText(), useNow(), { ...useConfig(), maxQueryLookbackMs: 0 });
  // The page of one service, or a comparison whose sides (the URL parameters `a` and `b`) are
  // given, needs the statistics only to shorten the default range on a new server. In that rare
  // case, loading twice is better than making every visit wait.
  const { view, get } = useAddress();
  const mayStart = view === "service" || get("a") !== get("b");
  if (!problem)
    return (
      <Pane class="fill" query={mayStart ? { ...stats, data: true } : stats}>
        {() => children}
      </Pane>
    );
  return <InvalidRange problem={problem} />;
}

/**
 * Shows the server's latest warning until the user dismisses it. The warning cannot be cleared
 * automatically, because the incomplete result may be shown again from the query cache.
 */
function ServerWarning(): VNode | null {
  const warning = useStore(serverWarning);
  if (!warning) return null;
  return (
    <div class="server-warning" role="alert">
      <p class="grow">
        <b>Results may be incomplete:</b> {warning}
      </p>
      <IconButton icon="close" label="Dismiss the warning" onClick={() => serverWarning.set("")} />
    </div>
  );
}

/**
 * Shows how long the oldest query has been loading, from its first second on. There is no
 * percentage, because the server cannot predict how many rounds of backend requests it needs.
 */
function WaitTimer(): VNode | null {
  const [oldest] = useStore(pendingLoads);
  const [nowMs, setNowMs] = useState(0);
  useEffect(() => oldest && every(TICK_MS, () => setNowMs(monotonicMs())), [oldest]);
  const seconds = oldest ? Math.floor((nowMs - oldest.startMs) / 1000) : 0;
  if (seconds < 1) return null;
  return (
    <p class="toast wait-timer" role="timer">
      Still loading… {seconds} s
    </p>
  );
}

/** Shows the margin of error of the results on the screen, and their query plans on request. */
function ResultNotes(): VNode {
  const calls = useStore(visibleCalls).flat();
  const hasBar = wantsExact(useAddress()) || calls.some(({ estimate }) => estimate);
  const [isExplaining, setExplaining] = useState(false);
  useShortcut("e", () => setExplaining(true));
  return (
    <div>
      {hasBar && <EstimateBar calls={calls} onExplain={() => setExplaining(true)} />}
      {isExplaining && <Explanation calls={calls} onClose={() => setExplaining(false)} />}
    </div>
  );
}
