import { create } from "@bufbuild/protobuf";
import { UnavailableError } from "@hearth/errors";
import {
  CompareStateResponseSchema,
  RaftCheckService,
  type CompareStateRequest,
} from "@hearth/proto/hearth/raft/v1";
import { implement, type ServiceRegistration } from "@hearth/rpc";

import {
  checkEnvelope,
  countRejections,
  InvalidFrameError,
  safeInteger,
  type TransportObserver,
} from "../transport/index.ts";
import type { Identity } from "../replicated-log/identity.ts";
import { MAX_DIGEST_LENGTH } from "./check-client.ts";
import { handleStateRequest, type CheckedLog, type StateRequest } from "./state-request.ts";

export interface CheckServiceDeps {
  readonly log: CheckedLog;
  /** The version of the state machine in this build. */
  readonly stateVersion: number;
  readonly observer: TransportObserver;
}

const MAX_REQUEST_BYTES = 4096;

/**
 * Creates the RPC service through which the leader requests this node's state digest (a hash of its
 * state), to detect divergence. Requests are validated in the same way as Raft transport messages.
 */
export function checkService({ log, stateVersion, observer }: CheckServiceDeps): ServiceRegistration {
  return implement(
    RaftCheckService,
    {
      compareState: async (request) => {
        const { identity } = log;
        if (!identity) throw new UnavailableError("this metastore node is still starting");
        const stateRequest = countRejections(observer, () => decodeRequest(request, identity));
        const { problem } = log.status();
        if (problem !== undefined) throw new UnavailableError(problem);
        const response = await handleStateRequest(log, stateVersion, stateRequest);
        return create(CompareStateResponseSchema, { ...response, digest: response.digest ?? "" });
      },
    },
    { readMaxBytes: MAX_REQUEST_BYTES },
  );
}

function decodeRequest(request: CompareStateRequest, identity: Identity): StateRequest {
  checkEnvelope(request.envelope, identity);
  const index = safeInteger("index", request.index);
  const { stateVersion, agreedDigest } = request;
  if (agreedDigest.length > MAX_DIGEST_LENGTH) throw new InvalidFrameError("agreed_digest", "too long");
  return { stateVersion, index, agreedDigest: agreedDigest === "" ? undefined : agreedDigest };
}
