import {
  DEFAULT_LENGTH,
  explainService,
  parsePeriod,
  InvalidQueryError,
  isAllServices,
  reportAllServices,
  reportArrivals,
  reportComparison,
  reportFunction,
  reportLabels,
  reportPeak,
  reportServices,
  reportTop,
  selectorFor,
  ServerSource,
  sidesOfVersion,
  TYPE_NAMES,
  withMatchers,
  type Report,
  type Selection,
  type Server,
  type Source,
} from "../index.ts";
import * as z from "zod";

/** The context of one call to a tool of the Model Context Protocol (MCP) server. */
export interface ToolContext {
  readonly server: Server;
  readonly nowMs: number;
  /**
   * Opens a local file, or returns undefined if the name is not a path. It is set only if the MCP
   * server runs locally, over stdio.
   */
  readonly openFile?: (name: string, type: string | undefined) => Promise<Source | undefined>;
}

export interface Tool {
  readonly title: string;
  readonly description: string;
  readonly input: z.ZodObject;
  /** @param input - the arguments, after `input` has parsed them. */
  readonly run: (input: unknown, context: ToolContext) => Promise<Report>;
}

const DEFAULT_ROWS = 15;
const DETAIL_ROWS = 6;

const words = (description: string) => z.string().max(2048).describe(description);
const SCOPE = {
  type: words(`Profile type: ${TYPE_NAMES.join(", ")}, or an ID. Default: cpu.`).optional(),
  from: words(
    `Start: a duration ago such as 30m or 2d, or RFC 3339. Default: ${DEFAULT_LENGTH} before the end.`,
  ).optional(),
  to: words("End, in the same form. Default: now.").optional(),
  selector: words('Label matchers, such as {region="eu",version=~"2.*"}.').optional(),
};
const service = words("The name of a service, from list_services.");
const limit = z.number().int().min(1).max(50).default(DEFAULT_ROWS).describe("The number of rows.");
const exact = z
  .boolean()
  .optional()
  .describe("Reads all samples instead of estimating. It can take minutes.");

type Scope = z.infer<z.ZodObject<typeof SCOPE>>;

export const TOOLS: Readonly<Record<string, Tool>> = {
  list_services: tool({
    title: "List services",
    description:
      "Lists the profiled services with their usage, profile types and latest change. Those that got slower or leak memory come first.",
    input: { query: words("Lists only names that contain this text.").optional(), limit, ...SCOPE },
    run: ({ query, limit: rows, ...scope }, { server, nowMs }) =>
      reportServices(server, {
        range: parsePeriod(scope, nowMs),
        type: scope.type,
        selector: selectorFor(withMatchers("{}", scope.selector ?? "")),
        search: query,
        limit: rows,
        showsTypes: true,
      }),
  }),
  explain_service: tool({
    title: "Explain a service",
    description:
      'Start here for "why is this service slow?". Names the release, function, file and line that made it slower or leak, apart from changes in load. If nothing changed, lists the code that uses the most.',
    input: { service, exact, ...SCOPE },
    async run(input, context) {
      const file = await context.openFile?.(input.service, input.type);
      return file
        ? await reportTop(file, { list: "calls", limit: DETAIL_ROWS, showsLines: true })
        : await explainService(context.server, selectionOf(input.service, input, context));
    },
  }),
  explain_peak: tool({
    title: "Explain a peak",
    description:
      "Start here for a spike or growing memory. Says how much it adds, on which instance or endpoint, and in which function and line.",
    input: {
      service,
      peak_from: words("The start of the peak. Default: the highest peak in the range.").optional(),
      peak_to: words("Its end. Default: the end of the range.").optional(),
      baseline_from: words("Compares with the time from here to peak_from.").optional(),
      exact,
      ...SCOPE,
    },
    async run(input, context) {
      const { peak_from: from, peak_to: to, baseline_from: before } = input;
      if ((to || before) && !from)
        throw new InvalidQueryError(`with ${to ? "peak_to" : "baseline_from"}, give peak_from too`);
      const baseline = before ? parsePeriod({ from: before, to: from }, context.nowMs) : undefined;
      const window = from ? parsePeriod({ from, to: to ?? input.to }, context.nowMs) : undefined;
      const source = await ServerSource.open(context.server, selectionOf(input.service, input, context));
      return await reportPeak(source, { window, baseline, limit: DETAIL_ROWS });
    },
  }),
  top_functions: tool({
    title: "Top functions",
    description:
      "Ranks a service's code by what it uses. Without a service and a selector, ranks the functions of all services, with their change against the previous period.",
    input: {
      service: service.optional(),
      search: words("Lists only names that match this text or regular expression, such as a|b.").optional(),
      list: z
        .enum(["calls", "self", "total", "libraries"])
        .default("calls")
        .describe(
          "calls: own functions with what they call. self, total: all functions, without or with their callees. libraries: the cost of each library.",
        ),
      idle: z.boolean().optional().describe("Also lists the frames in which threads wait for work."),
      limit,
      exact,
      ...SCOPE,
    },
    async run({ service: name = "", ...input }, context) {
      const selection = selectionOf(name, input, context);
      return isAllServices(selection.name)
        ? await reportAllServices(context.server, { ...input, ...selection })
        : await reportTop(await open(name, input, context), input);
    },
  }),
  function_detail: tool({
    title: "Function detail",
    description:
      "Shows one function's most expensive source lines, its callers and callees, and its usage over time.",
    input: { service, function: words("The function's name, or a part that only it has."), exact, ...SCOPE },
    run: async (input, context) =>
      await reportFunction(await open(input.service, input, context), {
        functionName: input.function,
        sections: ["lines", "callers", "history"],
        limit: DETAIL_ROWS,
      }),
  }),
  compare: tool({
    title: "Compare",
    description:
      "Compares an older side A with a newer side B by function. For two versions, it also tells a change in load from slower code. Give two versions of a service, two selectors, or two periods. With only a service, it compares the latest release with its predecessor.",
    input: {
      service: service.optional(),
      a: words(
        'With a service: a version, or matchers such as {region="eu"}. Otherwise: a service or a selector.',
      ).optional(),
      b: words("The same for side B.").optional(),
      a_from: words("The start of side A, if it has its own period.").optional(),
      a_to: words("The end of side A.").optional(),
      limit,
      exact,
      ...SCOPE,
    },
    async run(input, context) {
      const { service: name = "", a = "", b = "", a_from: from, a_to: to } = input;
      const { server } = context;
      const hasPeriod = from !== undefined || to !== undefined;
      if (a === "" && !hasPeriod && !isMatchers(b)) {
        const sides = await sidesOfVersion(
          server,
          selectionOf(name || b, input, context),
          (name && b) || undefined,
        );
        const [older, newer] = [
          await ServerSource.open(server, sides.a),
          await ServerSource.open(server, sides.b),
        ];
        return await reportComparison({ a: older, b: newer }, input.limit);
      }
      const oneType = { addsEquivalentTypes: false };
      const sideOf = async (side: string, scope: Scope): Promise<Source> => {
        if (name === "" || side.startsWith(`${name}{`)) return await open(side, scope, context, oneType);
        if (side === "" || isMatchers(side))
          return await open(withMatchers(name, side), scope, context, oneType);
        return await (await ServerSource.open(server, selectionOf(name, scope, context))).ofVersion(side);
      };
      const older = await sideOf(
        a,
        hasPeriod ? { ...input, from, to: to ?? input.from ?? DEFAULT_LENGTH } : input,
      );
      const newer = await sideOf(b || (name === "" ? a : ""), { ...input, type: older.type.id });
      return await reportComparison({ a: older, b: newer }, input.limit);
    },
  }),
  break_down: tool({
    title: "Break down by label",
    description:
      "Splits a service's usage by the values of a label, such as pod, region or version. Without a label, lists all labels with their largest values.",
    input: { service, label: words("The label's name.").optional(), limit, ...SCOPE },
    run: async (input, context) => await reportLabels(await open(input.service, input, context), input),
  }),
  ingest_status: tool({
    title: "Ingest status",
    description:
      "Tells whether profiles have arrived in the last hour, why some were rejected, and how to fix that.",
    input: { service: service.optional(), limit },
    run: (input, { server }) => reportArrivals(server, { serviceName: input.service, limit: input.limit }),
  }),
};

function tool<Shape extends z.ZodRawShape>(
  definition: Pick<Tool, "title" | "description"> & {
    readonly input: Shape;
    readonly run: (input: z.infer<z.ZodObject<Shape>>, context: ToolContext) => Promise<Report>;
  },
): Tool {
  // Reject unknown arguments. Otherwise, the caller would think that they had been applied.
  return { ...definition, input: z.strictObject(definition.input), run: definition.run as Tool["run"] };
}

async function open(
  name: string,
  scope: Scope,
  context: ToolContext,
  { addsEquivalentTypes = true } = {},
): Promise<Source> {
  const file = await context.openFile?.(withMatchers(name, scope.selector ?? ""), scope.type);
  const selection = { ...selectionOf(name, scope, context), addsEquivalentTypes };
  return file ?? (await ServerSource.open(context.server, selection));
}

function selectionOf(name: string, scope: Scope, { nowMs }: ToolContext): Selection {
  return {
    name: withMatchers(name, scope.selector ?? ""),
    type: scope.type,
    range: parsePeriod(scope, nowMs),
  };
}

function isMatchers(side: string): boolean {
  return /[{=]/u.test(side);
}
