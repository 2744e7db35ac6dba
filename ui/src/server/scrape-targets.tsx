import type {
  ListScrapeTargetsResponse,
  ScrapeProblem,
  ScrapeService,
  ScrapeTarget,
} from "@hearth/proto/hearth/v1";
import type { Json } from "@hearth/reports/text/api";
import { capitalize } from "@hearth/reports/text/names";
import { plural } from "@hearth/reports/text/numbers";
import { formatAgo } from "@hearth/reports/text/times";
import type { VNode } from "preact";

import { linkTo } from "../address/router.ts";
import { createClient } from "../api/client.ts";
import { useQuery } from "../api/use-query.ts";
import { Row, Rows, Section } from "./section.tsx";

type TargetList = Json<ListScrapeTargetsResponse>;
type Target = Json<ScrapeTarget>;

const REFRESH_MS = 5000;

const scrapeClient = createClient<typeof ScrapeService>("hearth.v1.ScrapeService");

export function useScrapeTargets(): TargetList {
  const load = (signal: AbortSignal) => scrapeClient("listScrapeTargets", {}, signal);
  return useQuery(["scrape targets"], load, { refreshMs: REFRESH_MS }).data ?? {};
}

export function scrapeProblem({ failingCount, problems }: TargetList): string | undefined {
  return failingCount || problems ? "Some targets cannot be scraped" : undefined;
}

/**
 * Lists each scraped instance with the state of its targets (one per kind of profile, such as CPU
 * or heap). It shows nothing if nothing is scraped.
 */
export function ScrapeTargets({ list }: { readonly list: TargetList }): VNode | null {
  const { targets = [], targetCount = 0, failingCount, problems = [], jobs, nowMs } = list;
  if (!jobs && problems.length === 0) return null;
  const programs = Map.groupBy(targets, ({ job, serviceName, instance }) =>
    [job, serviceName, instance].join("\n"),
  );
  const rows = Array.from(programs, ([key, each]) => (
    <Program key={key} targets={each} nowMs={Number(nowMs)} />
  ));
  const failing = failingCount ? `, ${failingCount} failing` : "";
  return (
    <Section title="Scrape targets" note={plural(targetCount, "target") + failing}>
      {problems.map((problem) => (
        <div class="status-row" key={problem.message}>
          <div>
            <Problem problem={problem} />
          </div>
        </div>
      ))}
      <Rows
        rows={rows}
        otherwise="No targets have been found. Check the jobs, or the annotations of your pods."
      />
      {targetCount > targets.length && (
        <p class="status-row quiet">Only {targets.length} targets are listed, the failing ones first.</p>
      )}
    </Section>
  );
}

function Program({ targets, nowMs }: { readonly targets: readonly Target[]; readonly nowMs: number }): VNode {
  const { serviceName, instance, job } = targets[0]!;
  const lastMs = Math.max(...targets.map(({ lastScrapeMs = 0 }) => Number(lastScrapeMs)));
  const outcomes = Map.groupBy(
    targets,
    ({ problem, lastScrapeMs }) =>
      problem?.message ?? (lastScrapeMs ? "scraped" : "waiting for the first scrape"),
  );
  return (
    <Row value={lastMs > 0 ? formatAgo(nowMs - lastMs) : "not yet"}>
      <a class="link" href={linkTo("service", { service: serviceName })}>
        {serviceName}
      </a>{" "}
      <span class="quiet">
        {instance}, job {job}
      </span>
      {Array.from(outcomes, ([outcome, each]) => {
        const { problem } = each[0]!;
        const profiles = each.map(({ profile }) => profile).join(", ");
        return (
          <div key={outcome} title={each.map(({ url }) => url).join("\n")}>
            {problem ? (
              <Problem problem={problem} subject={`${profiles}: `} />
            ) : (
              <p class="quiet">
                {profiles}: {outcome}
              </p>
            )}
          </div>
        );
      })}
    </Row>
  );
}

function Problem({
  problem: { message = "", remedy = "" },
  subject = "",
}: {
  readonly problem: Json<ScrapeProblem>;
  readonly subject?: string;
}): VNode {
  return (
    <>
      <p class="bad">{subject ? subject + message : capitalize(message)}</p>
      <p>{capitalize(remedy)}.</p>
    </>
  );
}
