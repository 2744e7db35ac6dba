import { labelValue } from "@hearth/labels";

import type { Problem } from "../problem.ts";
import type { Job } from "./job.ts";
import type { TargetLoop } from "./target-loop.ts";

const MAX_LISTED = 500;
const MAX_PROBLEMS = 20;
/** Most texts come from the scraped programs, so only this limit bounds the size of the list. */
const MAX_TEXT_CHARACTERS = 400;

/** Describes the targets of `jobs` in the shape of `hearth.v1.ListScrapeTargetsResponse`. */
export function listTargets(jobs: readonly Job[], otherProblems: readonly Problem[]) {
  const all = jobs.flatMap((job) => Array.from(job.ownTargets(), (loop) => ({ job, loop })));
  const { failing = [], working = [] } = Object.groupBy(all, ({ loop }) =>
    loop.problem ? "failing" : "working",
  );
  const jobProblems = jobs.flatMap(({ config, problems }) =>
    problems.map((problem) => ({ ...problem, message: `job ${config.name}: ${problem.message}` })),
  );
  return {
    targets: [...failing, ...working].slice(0, MAX_LISTED).map(({ job, loop }) => describe(job, loop)),
    targetCount: all.length,
    failingCount: failing.length,
    problems: [...otherProblems, ...jobProblems].slice(0, MAX_PROBLEMS).map(shortened),
    jobs: jobs.map(({ config }) => config.name),
  };
}

function describe(job: Job, { target, last, problem }: TargetLoop) {
  return {
    job: job.config.name,
    serviceName: truncated(labelValue(target.labels, "service_name")),
    instance: truncated(labelValue(target.labels, "instance")),
    profile: truncated(labelValue(target.labels, "__name__")),
    url: truncated(target.url.split("?", 1)[0]!),
    lastScrapeMs: BigInt(Math.floor(last?.endMs ?? 0)),
    ...(problem && { problem: shortened(problem) }),
  };
}

function shortened(problem: Problem): Problem {
  return { ...problem, message: truncated(problem.message) };
}

function truncated(text: string): string {
  return text.length <= MAX_TEXT_CHARACTERS ? text : `${text.slice(0, MAX_TEXT_CHARACTERS).toWellFormed()}…`;
}
