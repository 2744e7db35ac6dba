import { create } from "@bufbuild/protobuf";
import { InvalidArgumentError, NotFoundError } from "@hearth/errors";
import { goQuote } from "@hearth/labels";
import { GoPGOSchema } from "@hearth/proto/types/v1";

import { fetchColumns } from "./pprof-query.ts";
import type { QueryCall, QueryFrontend } from "../../query-frontend.ts";
import { labelMatchers, profileSelection } from "../../request/selectors.ts";
import { queriedRange } from "../../request/time-range.ts";
import type { QueryParameters } from "../../request/query-parameters.ts";
import { SourcePreference } from "../../query-context.ts";

const GO_CPU_TYPE = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
/** A day has the quiet hours as well as the busy ones. */
const DEFAULT_LENGTH_MS = 24 * 3_600_000;
/** The compiler reads only the last frames of a stack. `profilecli query go-pgo` keeps as many. */
const GO_PGO = create(GoPGOSchema, { keepLocations: 5, aggregateCallees: true });

/**
 * Handles `GET /api/v1/pgo`, which returns a pprof file for `go build -pgo`.
 *
 * @throws {NotFoundError} if there are no profiles. Go would accept an empty file, and silently
 *   build a slower program.
 * @throws {FailedPreconditionError} if the profiles have no start lines, which Go needs.
 */
export async function pgo(
  frontend: QueryFrontend,
  parameters: QueryParameters,
  call: QueryCall,
): Promise<Uint8Array> {
  const [service, selector] = [parameters.get("service"), parameters.get("selector")];
  if (service === "" && selector === "")
    throw new InvalidArgumentError('the parameter "service" or "selector" is required');
  const nowMs = frontend.clock.nowMs();
  const limits = frontend.limitsFor(call.tenants);
  const end = parameters.time("until", nowMs) ?? BigInt(nowMs);
  const lengthMs = Math.min(DEFAULT_LENGTH_MS, limits.maxQueryLengthMs || Infinity);
  const range = queriedRange(
    { start: parameters.time("from", nowMs) ?? end - BigInt(lengthMs), end },
    limits,
    nowMs,
    call.warnings,
  );
  const { profileType, matchers } = profileSelection(GO_CPU_TYPE, selector || "{}");
  const ofService =
    service === "" ? [] : labelMatchers([`{service_name=${goQuote(service)}}`], "parsing service");
  const query = {
    profileType,
    matchers: [...matchers, ...ofService],
    selector: {},
    maxNodes: 0,
    goPgo: GO_PGO,
  };
  const parts =
    range &&
    (await fetchColumns(frontend, { ...query, range }, { ...call, sources: new SourcePreference() }));
  if (!parts?.columns.length)
    throw new NotFoundError(
      "there are no CPU profiles in this time range; check the service, from and until",
    );
  const options = { ...parts.options, needsStartLines: true };
  return await frontend.merger.run("pprof", { ...parts, options, format: "binary" }, call);
}
