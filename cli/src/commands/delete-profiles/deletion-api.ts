import type { MessageInitShape } from "@bufbuild/protobuf";
import {
  ProfileDeletionService,
  type DeleteProfilesRequestSchema,
  type DeleteProfilesResponse,
  type Deletion,
} from "@hearth/proto/hearth/deletion/v1";
import { ServerApi, type Fetch, type ServerAddress } from "../../client/server-api.ts";

const { deleteProfiles, listDeletions, getDeletion } = ProfileDeletionService.method;

/** A client for the server's deletion API. Its errors are those of {@link ServerApi}. */
export class DeletionApi {
  readonly #api: ServerApi;

  constructor(server: ServerAddress, fetchImplementation: Fetch) {
    this.#api = new ServerApi(server, "delete", fetchImplementation);
  }

  deleteProfiles(
    request: MessageInitShape<typeof DeleteProfilesRequestSchema>,
    signal: AbortSignal,
  ): Promise<DeleteProfilesResponse> {
    return this.#api.call(deleteProfiles, request, signal);
  }

  async list(signal: AbortSignal): Promise<Deletion[]> {
    return (await this.#api.call(listDeletions, {}, signal)).deletions;
  }

  async get(number: bigint, signal: AbortSignal): Promise<Deletion | undefined> {
    return (await this.#api.call(getDeletion, { number }, signal)).deletion;
  }
}
