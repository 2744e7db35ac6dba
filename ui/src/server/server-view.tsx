import { arrivalsProblem } from "@hearth/reports/text/arrivals";
import { clusterProblem } from "@hearth/reports/text/health";
import { rulesProblem } from "@hearth/reports/text/rules";
import type { VNode } from "preact";

import { TenantChoice } from "../account/tenant-choice.tsx";
import { may, useConfig } from "../api/config.ts";
import { fetchServedPages } from "../api/operator-api.ts";
import type { ServedPages } from "../api/served-pages.ts";
import { useQuery } from "../api/use-query.ts";
import { type ArrivalsFeed, useArrivals } from "../arrivals/use-arrivals.ts";
import { Pane } from "../controls/pane.tsx";
import { SendInstructions } from "../onboarding/send-instructions.tsx";
import { ChangedSettings, Processes, RejectedPushes, Storage, useCluster } from "./cluster-sections.tsx";
import { scrapeProblem, ScrapeTargets, useScrapeTargets } from "./scrape-targets.tsx";
import { Headline, Section } from "./section.tsx";
import { ServerNav } from "./server-nav.tsx";
import { Stages } from "./stages.tsx";
import { LastArrivals, Limits, RecordingRules, Rejections, useRules } from "./tenant-sections.tsx";
import "./server.css";

const REFRESH_MS = 5000;
const NOT_LOADED = "The server’s state could not be loaded";

interface StatusProps {
  readonly pages: ServedPages;
  /** Undefined until the user has chosen a tenant that they may read. */
  readonly tenant?: {
    readonly feed: ArrivalsFeed;
    readonly scraping: ReturnType<typeof useScrapeTargets>;
    readonly rules: ReturnType<typeof useRules>;
  };
}

/** The UI's "Server" tab, which shows whether Hearth is healthy and profiles are arriving. */
export function ServerView(): VNode {
  const { tenant } = useConfig();
  // An outage takes all sections off the page, so that each one loads again when it is over.
  const query = useQuery(["served pages"], fetchServedPages, { refreshMs: REFRESH_MS });
  if (query.error)
    return (
      <div class="page" role="alert">
        <Headline problem={NOT_LOADED} otherwise="" />
        <p>{query.error.message} This page keeps trying.</p>
      </div>
    );
  const Content = tenant && may("read") ? TenantStatus : Status;
  return <Pane query={query}>{(pages) => <Content pages={pages} />}</Pane>;
}

function TenantStatus({ pages }: StatusProps): VNode {
  const tenant = { feed: useArrivals(), scraping: useScrapeTargets(), rules: useRules() };
  return <Status pages={pages} tenant={tenant} />;
}

function Status({ pages, tenant }: StatusProps): VNode {
  const isOperator = pages.operatorPaths.length > 0 && may("monitor");
  const cluster = useCluster(isOperator);
  const { feed = {}, scraping = {}, rules }: Partial<StatusProps["tenant"]> = tenant ?? {};
  const isConnecting = tenant !== undefined && !feed.arrivals && !feed.problem;
  const problem =
    cluster.error || feed.problem
      ? NOT_LOADED
      : (clusterProblem(cluster.data ?? {}) ??
        arrivalsProblem(feed.arrivals ?? {}) ??
        scrapeProblem(scraping) ??
        rulesProblem(rules?.data ?? {}));
  const allClear = isOperator
    ? "Everything works"
    : tenant
      ? "No profiles are being rejected"
      : "This port shows only the state of a tenant";
  return (
    <>
      <ServerNav {...pages} />
      <div class="page">
        <Headline problem={problem} otherwise={cluster.isLoading || isConnecting ? "Checking…" : allClear} />
        <Pane query={cluster}>{(data) => <Stages cluster={data} />}</Pane>
        <div class="status">
          <div>
            {!tenant && may("read") && (
              <Section title="Tenants" note="choose one to see its profiles and limits">
                <div class="tenant-choice">
                  <TenantChoice need="read" />
                </div>
              </Section>
            )}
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
            {rules && <RecordingRules query={rules} />}
            {tenant && <Limits />}
            {isOperator && <ChangedSettings />}
          </div>
        </div>
      </div>
    </>
  );
}
