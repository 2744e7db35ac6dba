import { rangeProblem } from "@hearth/reports/text/time-range";
import type { ComponentChildren, VNode } from "preact";
import { useEffect, useErrorBoundary, useLayoutEffect, useRef } from "preact/hooks";

import { NoAccess } from "../account/on-demand-account.ts";
import { setParams, useAddress } from "../address/router.ts";
import { loadConfig, may, useConfig } from "../api/config.ts";
import { loadProfileStats } from "../api/profile-stats.ts";
import { useQuery } from "../api/use-query.ts";
import { useStore } from "../browser/store.ts";
import { showsUtc } from "../browser/time-zone.ts";
import { EmptyState, ErrorState, Pane } from "../controls/pane.tsx";
import { Toasts } from "../controls/toast.tsx";
import { ResultNotes } from "../estimates/result-notes.tsx";
import { useNow, useRangeText } from "../time/use-time-range.ts";
import { Header } from "./header.tsx";
import { ServerWarning } from "./server-warning.tsx";
import { TenantRequired } from "./tenant.tsx";
import { preloadCommonViews, VIEWS } from "./views.ts";
import { WaitTimer } from "./wait-timer.tsx";
import "./app.css";

export function App(): VNode {
  const { view, get } = useAddress();
  const { tenant } = useConfig();
  // Any component may show a time, so another zone renders them all again.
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
            if (view === "file") return content;
            if (may("read")) return tenant ? content : <TenantRequired need="read" />;
            return view === "status" && may("monitor") ? content : <NoAccess need="read" />;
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
  const [error, reset] = useErrorBoundary(reportError);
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
  // The Service view, or a comparison whose two sides are given, needs the statistics only to
  // shorten the default range on a new server. In that rare case, loading twice is better than
  // making every visit wait.
  const { view, get } = useAddress();
  const mayStart = view === "service" || get("a") !== get("b");
  if (!problem)
    return (
      <Pane class="fill" query={mayStart ? { ...stats, data: true } : stats}>
        {() => children}
      </Pane>
    );
  return (
    <EmptyState title="This time range cannot be shown">
      <h1 class="sr">Invalid time range</h1>
      <p>{problem.message}</p>
      <button class="button" onClick={() => setParams({ from: "", to: "", window: "" })}>
        Show recent profiles
      </button>
    </EmptyState>
  );
}
