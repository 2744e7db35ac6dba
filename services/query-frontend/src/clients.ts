import type { MessageInitShape } from "@bufbuild/protobuf";
import type {
  GetBlocksRequestSchema,
  GetBlocksResponse,
  GetTenantRequestSchema,
  GetTenantResponse,
  QueryMetadataLabelsRequestSchema,
  QueryMetadataLabelsResponse,
  QueryMetadataRequestSchema,
  QueryMetadataResponse,
} from "@hearth/proto/hearth/metastore/v1";
import type { InvokeRequestSchema, InvokeResponse } from "@hearth/proto/hearth/query/v1";

/** Metastore calls made by the query frontend. */
export interface MetadataClient {
  queryMetadata(
    request: MessageInitShape<typeof QueryMetadataRequestSchema>,
    signal: AbortSignal,
  ): Promise<QueryMetadataResponse>;
  queryMetadataLabels(
    request: MessageInitShape<typeof QueryMetadataLabelsRequestSchema>,
    signal: AbortSignal,
  ): Promise<QueryMetadataLabelsResponse>;
  getBlocks(
    request: MessageInitShape<typeof GetBlocksRequestSchema>,
    signal: AbortSignal,
  ): Promise<GetBlocksResponse>;
  getTenant(
    request: MessageInitShape<typeof GetTenantRequestSchema>,
    signal: AbortSignal,
  ): Promise<GetTenantResponse>;
}

/** A client for the query backends. It picks a backend for each call and handles retries. */
export interface BackendClient {
  invoke(request: MessageInitShape<typeof InvokeRequestSchema>, signal: AbortSignal): Promise<InvokeResponse>;
}
