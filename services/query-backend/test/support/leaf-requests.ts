import { create, type MessageInitShape } from "@bufbuild/protobuf";
import { AllowedOmissions, QuerySchema } from "@hearth/proto/hearth/query/v1";
import { ResponseLimit } from "@hearth/runtime";
import type { LeafQuery, LeafRequest } from "../../src/leaf/leaf-request.ts";

type QueryInit = NonNullable<MessageInitShape<typeof QuerySchema>["query"]>;

/** The fields of one kind of query, which are all optional. */
export type QueryFields<Kind> = Exclude<Extract<QueryInit, { case: Kind }>["value"], { $typeName: string }>;

/** Builds a query in which all other fields have their defaults. */
export function queryOf<Kind extends LeafQuery["case"]>(kind: Kind, fields?: QueryFields<Kind>): LeafQuery {
  return create(QuerySchema, { query: { case: kind, value: fields ?? {} } as QueryInit }).query as LeafQuery;
}

/** Builds a request. By default, it asks for a tree of all profiles of the tenant "acme". */
export function requestOf(fields: Partial<LeafRequest>): LeafRequest {
  return {
    tenants: ["acme"],
    startMs: 0,
    endMs: Number.MAX_SAFE_INTEGER,
    matchers: [],
    kinds: { rates: true, gauges: true },
    queries: [queryOf("tree")],
    blocks: [],
    deletions: new Map(),
    allowedOmissions: AllowedOmissions.NONE,
    responseLimit: ResponseLimit.NONE,
    ...fields,
  };
}
