import { Code, ConnectError } from "@connectrpc/connect";
import { errorToJson } from "@connectrpc/connect/protocol-connect";
import { rejection, type Rejection, type RejectionFacts } from "@hearth/errors";
import { errorInfoOf, rejectionIn } from "@hearth/rpc";

/** The error that a client was sent. */
export interface RequestFailure {
  readonly code: Code;
  readonly message: string;
  readonly rejection?: Rejection | undefined;
}

/**
 * The errors that the Connect library raises before any of our code runs. They have no fields and
 * no class of their own, so only their code and the start of their message identify them.
 */
const LIBRARY_ERRORS: readonly (readonly [Code, string, Omit<RejectionFacts, "problem">])[] = [
  [Code.Internal, "parse binary: ", { reason: "invalid_request" }],
  [Code.InvalidArgument, "cannot decode ", { reason: "invalid_request" }],
  [Code.Unimplemented, "unknown compression ", { reason: "unsupported_media_type" }],
  [
    Code.ResourceExhausted,
    "message size ",
    { reason: "body_size_limit_exceeded", setting: "-distributor.ingestion-body-limit-mb" },
  ],
];

/** Returns the reason and remedy for an error that Connect itself raised, or else undefined. */
export function libraryRejection({ code, rawMessage: problem }: ConnectError): Rejection | undefined {
  const known = LIBRARY_ERRORS.find(([its, start]) => its === code && problem.startsWith(start));
  return known && rejection({ ...known[2], problem });
}

export function connectFailure(error: ConnectError): RequestFailure {
  return {
    code: error.code,
    message: error.rawMessage,
    rejection: rejectionIn(error) ?? libraryRejection(error),
  };
}

/** Formats a failure as the JSON of a Connect error, which plain HTTP routes also use. */
export function plainErrorBody(failure: RequestFailure): string {
  const error = new ConnectError(failure.message, failure.code);
  if (failure.rejection) error.details.push(errorInfoOf(failure.rejection));
  return JSON.stringify(errorToJson(error, undefined));
}
