import type { MessageInitShape } from "@bufbuild/protobuf";
import { FailedPreconditionError, InvalidArgumentError } from "@hearth/errors";
import { MatchType } from "@hearth/proto/hearth/metastore/v1";
import {
  AsyncQueryStatus,
  AsyncQueryType,
  type SelectMergeStacktracesRequest,
  SelectMergeStacktracesResponseSchema as ResponseSchema,
} from "@hearth/proto/querier/v1";
import { preEncodedResponse } from "@hearth/rpc";
import { HOUR_MS } from "@hearth/runtime/time-units";

import type { QueryCall, QueryFrontend } from "../query-frontend.ts";
import { selectMergeStacktraces, treeQuery } from "../queries/trees/tree-handlers.ts";
import type { AsyncQueries } from "./async-queries.ts";
import { encodeStoredRequest } from "./run-query.ts";

type Response = MessageInitShape<typeof ResponseSchema>;

const UUID = /^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/u;

/**
 * Returns a handler for `SelectMergeStacktraces` that can also submit and poll queries.
 *
 * @param queries - undefined if asynchronous queries are disabled.
 */
export function selectWithAsync(queries: AsyncQueries | undefined): typeof selectMergeStacktraces {
  return async (frontend: QueryFrontend, request: SelectMergeStacktracesRequest, call: QueryCall) => {
    const id = request.async?.requestId.toLowerCase() ?? "";
    if (id === "" && request.async?.type !== AsyncQueryType.FORCE)
      return selectMergeStacktraces(frontend, request, call);
    if (!queries) {
      throw new FailedPreconditionError(
        "asynchronous queries are disabled: omit async, or set -query-frontend.async-queries-enabled",
      );
    }
    if (id === "") {
      // Reject invalid requests at once. The node limit depends on the format and is checked later.
      const { matchers = [] } = treeQuery(frontend, { ...request, maxNodes: 1n }, call) ?? {};
      // We store the query's range and labels, so that a deletion can tell whether it affects the
      // result. Internal labels such as the profile type are left out, because a query may also
      // read profiles that are stored under another name for the same type.
      const labels = matchers
        .filter(({ name, type }) => type === MatchType.EQUAL && !name?.startsWith("__"))
        .map(({ name = "", value = "" }) => ({ name, value }));
      const extent = { ...readRange(request), labels };
      return inProgress(await queries.submit(encodeStoredRequest(request, call.warnings), extent, call));
    }
    if (!UUID.test(id)) {
      throw new InvalidArgumentError(
        `invalid async.request_id: got ${JSON.stringify(id.slice(0, 64))}, expected the UUID of a submitted query`,
      );
    }
    const result = await queries.poll(id, call);
    if (!result) return inProgress(id);
    if (result.warning !== "") call.warnings.add(result.warning);
    return preEncodedResponse(ResponseSchema, call, async (format) =>
      format === "binary" ? result.response : frontend.merger.run("stacktracesJson", result.response, call),
    );
  };
}

/**
 * Widens the range to full hours. Old profiles may be stored as hourly sums, so a result can
 * include profiles from just outside the range.
 */
function readRange({ start, end }: SelectMergeStacktracesRequest): { startMs: number; endMs: number } {
  return {
    startMs: Math.floor(Number(start) / HOUR_MS) * HOUR_MS,
    endMs: Math.ceil(Number(end) / HOUR_MS) * HOUR_MS,
  };
}

function inProgress(requestId: string): Response {
  return { async: { requestId, status: AsyncQueryStatus.IN_PROGRESS } };
}
