import type { MessageInitShape } from "@bufbuild/protobuf";
import type { Proration } from "@hearth/analysis/queries";
import type { SampleSelectorSchema, TreeQuerySchema, TreeReport } from "@hearth/proto/hearth/query/v1";
import { type Round, SKETCH_MARGIN } from "@hearth/tree";

import { SAMPLE_SECTIONS } from "../../plan/planned-blocks.ts";
import type { MergeCall } from "../../merge/merger.ts";
import type { QueryFrontend } from "../../query-frontend.ts";
import { type Matcher, HAS_STACK_TRACES } from "../../request/selectors.ts";
import type { QueryRange } from "../../request/time-range.ts";
import type { PlanReader } from "../../execute/query-attempt.ts";
import { allowSubsamples, type AllowedDownsampling } from "../../plan/query-scope.ts";

/** Selects samples. Profiles whose stacks were removed at ingestion are always left out. */
export interface TreeSelection {
  /** Undefined if there is nothing to read. */
  readonly range: QueryRange | undefined;
  readonly matchers: readonly Matcher[];
  readonly selector?: MessageInitShape<typeof SampleSelectorSchema> | undefined;
  /** If set, each profile counts by the share of its duration that lies in the range. */
  readonly proration?: Proration | undefined;
}

/** The parameters of the query for each compared selection. See `TreeQuery` in `query.proto`. */
export type TreeParameters = Pick<
  MessageInitShape<typeof TreeQuerySchema>,
  "view" | "path" | "byService" | "totals" | "flameGraph"
> &
  Pick<Round, "maxNodes" | "weights" | "dropsTies" | "candidates">;

/**
 * The memory that each reported node takes while the reports of a round are merged. In a round,
 * each leaf (a backend's share of the query) is asked once, and responds with a report.
 */
const NODE_BYTES = 64;
/** Adding up more nodes than this takes longer than another round. */
const MAX_ROUND_NODES = 2 ** 21;
/**
 * However small the result is, a report may need this many nodes for its names, and for its bounds
 * on what it leaves out.
 */
const MIN_LEAF_NODES = 2 ** 16;
/** A query may always be divided among this many backends or threads. */
const MIN_LEAVES = 3;

/**
 * Lets `work` run any number of tree queries over the same blocks. A retry calls it again.
 *
 * @param query.allowedDownsampling - overrides a flame graph's rules for reading downsampled data.
 */
export function readTrees<T>(
  frontend: QueryFrontend,
  query: {
    readonly sides: readonly TreeSelection[];
    readonly maxNodes?: number | undefined;
    readonly allowedDownsampling?: Partial<AllowedDownsampling>;
  },
  call: MergeCall,
  work: (reader: TreeReader) => Promise<T>,
): Promise<T> {
  const { sides, maxNodes = 0, allowedDownsampling } = query;
  const leafNodes = Math.max(MIN_LEAF_NODES, 2 * SKETCH_MARGIN * maxNodes);
  const maxLeaves = Math.max(MIN_LEAVES, Math.ceil(roundNodesOf(frontend) / sides.length / leafNodes));
  const scopes = sides.map(
    ({ range, matchers, selector, proration }) =>
      range && {
        tenants: call.tenants,
        range,
        proration,
        matchers: [...matchers, HAS_STACK_TRACES],
        sections: SAMPLE_SECTIONS,
        allowedDownsampling: allowSubsamples(selector, allowedDownsampling),
        maxLeaves,
      },
  );
  return frontend.executor.withPlans(scopes, call, (plans, signal) =>
    work(new TreeReader(frontend, { sides, plans }, { ...call, signal })),
  );
}

/**
 * Reads the trees of one selection, or of the sides of a comparison. Backends report only their
 * heaviest nodes, so that may take several rounds. See docs/internals/long-ranges.md#rounds.
 */
export class TreeReader {
  /** The plan of each side, for other kinds of queries over the same blocks. */
  readonly plans: readonly PlanReader[];
  readonly #frontend: QueryFrontend;
  readonly #sides: readonly TreeSelection[];
  readonly #call: MergeCall;

  constructor(
    frontend: QueryFrontend,
    { sides, plans }: { sides: readonly TreeSelection[]; plans: readonly PlanReader[] },
    call: MergeCall,
  ) {
    this.#frontend = frontend;
    this.#sides = sides;
    this.plans = plans;
    this.#call = call;
  }

  /**
   * Runs one round, and returns the reports of each side.
   *
   * @param roundNodes - a lower limit than usual on the nodes of all reports together.
   */
  round(parameters: TreeParameters, roundNodes = Infinity): Promise<TreeReport[][]> {
    const leafCount = this.plans.reduce((sum, plan) => sum + plan.leafCount, 0);
    const share = Math.ceil(Math.min(roundNodes, roundNodesOf(this.#frontend)) / Math.max(1, leafCount));
    const sizes = {
      maxNodes: BigInt(parameters.maxNodes),
      reportNodes: Math.min(2 ** 31, Math.max(share, parameters.maxNodes)),
    };
    return Promise.all(
      this.plans.map(async (plan, side) => {
        const value = { ...parameters, ...sizes, selector: this.#sides[side]!.selector ?? {} };
        const reports = await plan.read({ case: "tree", value });
        return reports.flatMap(({ report }) => (report.case === "tree" ? [report.value] : []));
      }),
    );
  }

  /**
   * Runs rounds until the heaviest nodes are exact. Returns the trees and totals of each side.
   *
   * @param options.mergesReports - makes sure that each side has one tree, with only the heaviest
   *   nodes.
   * @param options.first - the reports of the first round, if the caller has run it already.
   */
  async top(
    parameters: TreeParameters,
    { mergesReports, first }: { mergesReports?: boolean; first?: TreeReport[][] } = {},
  ): Promise<Record<"trees" | "totals", Uint8Array[][]>> {
    let reports = first ?? (await this.round(parameters));
    // These are copied, because the buffers of the reports may move to another thread.
    const totals = reports.map((side) => side.map((report) => new Uint8Array(report.totals)));
    if (!mergesReports && reports.flat().every(isWhole))
      return { trees: reports.map((side) => side.map(({ tree }) => tree)), totals };
    const { totals: _, ...rest } = parameters;
    const maxTiedNodes =
      parameters.maxNodes + Math.max(MIN_LEAF_NODES, parameters.dropsTies ? 0 : roundNodesOf(this.#frontend));
    for (let asked = rest; ; reports = await this.round(asked)) {
      const result = await this.#frontend.merger.mergeRound(
        { ...asked, sides: reports, maxTiedNodes },
        this.#call,
      );
      if ("trees" in result) return { trees: result.trees.map((tree) => [tree]), totals };
      asked = { ...rest, candidates: result.candidates };
    }
  }
}

/** Tells whether a report of a first round has every node of its leaf. */
export function isWhole({ bounds }: TreeReport): boolean {
  return bounds.length === 0;
}

/** Returns how many nodes the reports of a round may have together. */
export function roundNodesOf({ settings }: QueryFrontend): number {
  return Math.min(MAX_ROUND_NODES, Math.ceil(settings.maxPartialResultsBytes / NODE_BYTES));
}
