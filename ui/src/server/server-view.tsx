import { arrivalsProblem } from "@hearth/reports/text/arrivals";
import { clusterProblem } from "@hearth/reports/text/health";
import { rulesProblem } from "@hearth/reports/text/rules";
import type { VNode } from "preact";

import { may } from "../api/config.ts";
import type { ServedPages } from "../api/served-pages.ts";
import { useQuery } from "../api/use-query.ts";
import { useArrivals } from "../arrivals/use-arrivals.ts";
import { Pane } from "../controls/pane.tsx";
import { SendInstructions } from "../onboarding/send-instructions.tsx";
import { ChangedSettings, Processes, RejectedPushes, Storage, useCluster } from "./cluster-sections.tsx";
import { scrapeProblem, ScrapeTargets, useScrapeTargets } from "./scrape-targets.tsx";
import { Headline, Section } from "./section.tsx";
import { fetchServedPages, ServerNav } from "./server-nav.tsx";
import { Stages } from "./stages.tsx";
import { LastArrivals, Limits, RecordingRules, Rejections, useRules } from "./tenant-sections.tsx";
import "./server.css";

/** The UI's "Server" tab, which shows whether Hearth is healthy and profiles are arriving. */
export function ServerView(): VNode {
  return (
    <Pane query={useQuery(["served pages"], fetchServedPages)}>{(pages) => <Status pages={pages} />}</Pane>
  );
}

function Status({ pages }: { readonly pages: ServedPages }): VNode {
  const isOperator = pages.operatorPaths.length > 0 && may("monitor");
  const cluster = useCluster(isOperator);
  const feed = useArrivals();
  const scraping = useScrapeTargets();
  const rules = useRules();
  const isConnecting = may("read") && !feed.arrivals && !feed.problem;
  const problem =
    cluster.error || feed.problem
      ? "The server’s state could not be loaded"
      : (clusterProblem(cluster.data ?? {}) ??
        arrivalsProblem(feed.arrivals ?? {}) ??
        scrapeProblem(scraping) ??
        rulesProblem(rules.data ?? {}));
  const allClear = isOperator ? "Everything works" : "No profiles are being rejected";
  return (
    <>
      <ServerNav {...pages} />
      <div class="page">
        <Headline problem={problem} otherwise={cluster.isLoading || isConnecting ? "Checking…" : allClear} />
        <Pane query={cluster}>{(data) => <Stages cluster={data} />}</Pane>
        <div class="status">
          <div>
            {cluster.data && <RejectedPushes cluster={cluster.data} />}
            <ScrapeTargets list={scraping} />
            <div aria-busy={isConnecting}>
              {feed.problem && <p class="status-section bad">{feed.problem}</p>}
              {feed.arrivals && (
                <>
                  <Rejections {...feed.arrivals} />
                  <LastArrivals {...feed.arrivals} />
                </>
              )}
            </div>
            <Section title="How to send profiles">
              <SendInstructions />
            </Section>
          </div>
          <div>
            {cluster.data && <Processes cluster={cluster.data} />}
            {cluster.data && <Storage cluster={cluster.data} />}
            <RecordingRules query={rules} />
            {may("read") && <Limits />}
            {isOperator && <ChangedSettings />}
          </div>
        </div>
      </div>
    </>
  );
}
