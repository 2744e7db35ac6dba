import type { Append, AppendResponse, Position, RaftMessage } from "@hearth/proto/hearth/raft/v1";
import type { LogPosition, Message } from "@hearth/raft";
import type { AppendMessage, AppendResponseMessage, FrameMessage, FrameContext } from "./frame-message.ts";
import { InvalidFrameError, required, safeInteger } from "./invalid-frame-error.ts";
import { decodeEntries } from "./wire-entries.ts";

/** Sender, receiver and term of a message. */
type Head = Pick<Message, "from" | "to" | "term">;

/**
 * Decodes and validates a single message from a frame (a batch of Raft messages).
 *
 * @param field - the field path to use in error messages.
 * @throws {InvalidFrameError} if the message is invalid.
 */
export function decodeBody(field: string, message: RaftMessage, context: FrameContext): FrameMessage {
  const head: Head = { from: context.from, to: context.to, term: safeInteger(`${field}.term`, message.term) };
  const { body } = message;
  const integers = <K extends string>(values: Readonly<Record<K, bigint>>, names: readonly K[]) =>
    safeIntegers(`${field}.${body.case}`, values, names);
  switch (body.case) {
    case "preVote":
      return { type: "pre-vote", ...head, ...integers(body.value, ["lastIndex", "lastTerm"]) };
    case "preVoteResponse":
      return { type: "pre-vote-response", ...head, isGranted: body.value.isGranted };
    case "vote": {
      const { isTransfer } = body.value;
      return { type: "vote", ...head, ...integers(body.value, ["lastIndex", "lastTerm"]), isTransfer };
    }
    case "voteResponse":
      return { type: "vote-response", ...head, isGranted: body.value.isGranted };
    case "append":
      return decodeAppend(`${field}.append`, head, body.value, context);
    case "appendResponse":
      return decodeAppendResponse(`${field}.appendResponse`, head, body.value);
    case "heartbeat":
      return { type: "heartbeat", ...head, ...integers(body.value, ["commit", "readId"]) };
    case "heartbeatResponse": {
      const numbers = integers(body.value, ["readId", "lastIndex", "bootId"]);
      return { type: "heartbeat-response", ...head, ...numbers };
    }
    case "staleTerm":
      return { type: "stale-term", ...head };
    case "readIndex":
      return { type: "read-index", ...head, ...integers(body.value, ["readId", "bootId"]) };
    case "readIndexResponse": {
      const numbers = integers(body.value, ["readId", "bootId", "index"]);
      return { type: "read-index-response", ...head, ...numbers };
    }
    case "timeoutNow":
      return { type: "timeout-now", ...head };
    default:
      throw new InvalidFrameError(`${field}.body`, "missing, or from a newer version");
  }
}

/**
 * Decodes a position in the log.
 *
 * @throws {InvalidFrameError} if the position is missing or out of range.
 */
export function decodePosition(field: string, position: Position | undefined): LogPosition {
  const { index, term, chain } = required(field, position);
  return { ...safeIntegers(field, { index, term }, ["index", "term"]), chain };
}

function decodeAppend(field: string, head: Head, append: Append, context: FrameContext): AppendMessage {
  const prev = decodePosition(`${field}.prev`, append.prev);
  if (prev.term > head.term)
    throw new InvalidFrameError(`${field}.prev.term`, "greater than the message's term");
  const entryContext = { prev, term: head.term, chainOf: context.chainOf };
  return {
    type: "append",
    ...head,
    prev,
    commit: safeInteger(`${field}.commit`, append.commit),
    entries: decodeEntries(`${field}.entries`, append.entries, entryContext),
    rangeEnd: undefined,
  };
}

function decodeAppendResponse(field: string, head: Head, response: AppendResponse): AppendResponseMessage {
  const numbers = safeIntegers(field, response, ["matchIndex", "lastIndex", "bootId"]);
  const names = ["index", "hintIndex", "hintTerm"] as const;
  const rejection = response.rejection && safeIntegers(`${field}.rejection`, response.rejection, names);
  if (rejection && rejection.hintIndex > rejection.index) {
    throw new InvalidFrameError(`${field}.rejection.hintIndex`, "greater than the rejected index");
  }
  if (rejection && numbers.matchIndex !== 0) {
    throw new InvalidFrameError(`${field}.matchIndex`, "must be 0 in a rejection");
  }
  return { type: "append-response", ...head, ...numbers, rejection };
}

function safeIntegers<K extends string>(
  field: string,
  values: Readonly<Record<K, bigint>>,
  names: readonly K[],
): Record<K, number> {
  const pairs = names.map((name) => [name, safeInteger(`${field}.${name}`, values[name])]);
  return Object.fromEntries(pairs) as Record<K, number>;
}
