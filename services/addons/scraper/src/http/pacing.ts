/*
 * Node parses HTTP on the main thread, and cannot be stopped within the bytes that it was given.
 * What those cost is up to the target: 64 KiB can be 10,000 chunks, and thousands of targets can
 * send them at the same moment. So we hand the parser small slices, and serve the senders
 * round-robin.
 */
import type { ClientRequest, IncomingMessage } from "node:http";
import type { Socket } from "node:net";
import { FairQueue, yieldToEventLoop, TimeSlicer, type Clock } from "@hearth/runtime";

import { ScrapeError } from "../problem.ts";

export interface Pacing {
  /** The target's job and namespace. Keys are served round-robin. */
  readonly fairnessKey: string;
  /** Called with how many bytes have left the kernel and wait for the parser. */
  readonly onWaiting: (sizeBytes: number) => void;
}

export const SLICE_BYTES = 4096;
const MAX_INTERIM_RESPONSES = 8;
/** Framing (headers and chunk markers) may take this much, plus an eighth of the body's size. */
const FREE_FRAMING_BYTES = 32 * 1024;

/** There is one queue for the process, because all responses compete for its one main thread. */
const queue = new FairQueue<{ readonly fairnessKey: string; readonly parseSlice: () => void }>();
let isParsing = false;

/**
 * Paces the parsing of a response, and fails one that consists mostly of framing. The caller must
 * read the body as it arrives, with the function that is returned.
 */
export function pace(
  request: ClientRequest,
  { fairnessKey, onWaiting }: Pacing,
  clock: Pick<Clock, "monotonicMs">,
): (body: IncomingMessage) => AsyncIterable<Uint8Array> {
  let response: IncomingMessage | undefined;
  let [parsedBytes, consumedBytes, interimCount, isQueued] = [0, 0, 0, false];
  const enqueue = (socket: Socket): void => {
    onWaiting(socket.readableLength);
    if (isQueued) return;
    isQueued = true;
    queue.add({ fairnessKey, parseSlice: () => parseSlice(socket) });
    if (!isParsing) void parseWaiting(clock);
  };
  const parseSlice = (socket: Socket): void => {
    isQueued = false;
    if (socket.destroyed) return;
    // Reading emits the slice to the parser. Reading nothing asks for more, or notices the end.
    const slice = socket.read(Math.min(SLICE_BYTES, socket.readableLength) || undefined) as Buffer | null;
    if (slice === null) return;
    parsedBytes += slice.length;
    const bodyBytes = consumedBytes + (response?.readableLength ?? 0);
    if (interimCount > MAX_INTERIM_RESPONSES) fail(`more than ${MAX_INTERIM_RESPONSES} interim responses`);
    else if (parsedBytes - bodyBytes > FREE_FRAMING_BYTES + bodyBytes / 8)
      fail(`${parsedBytes - bodyBytes} bytes of headers and chunk framing for a body of ${bodyBytes} bytes`);
    else enqueue(socket);
  };
  const fail = (what: string): void => {
    const remedy = "check that this port serves profiles, and that nothing cuts them into tiny chunks";
    const error = new ScrapeError({ reason: "malformed", message: `the target sent ${what}`, remedy });
    (response ?? request).destroy(error);
  };
  request
    .on("information", () => interimCount++)
    .on("response", (message) => (response = message))
    // A socket with a listener for `readable` no longer emits data on its own.
    .on("socket", (socket) => socket.on("readable", () => enqueue(socket)));
  return async function* (body) {
    for await (const chunk of body.on("data", ({ length }) => (consumedBytes += length))) yield chunk;
  };
}

async function parseWaiting(clock: Pick<Clock, "monotonicMs">): Promise<void> {
  isParsing = true;
  // Otherwise, each socket that becomes readable in this event loop iteration would get a time
  // slice of its own.
  await yieldToEventLoop();
  const slicer = new TimeSlicer(clock);
  for (let next = queue.take(); next; next = queue.take()) {
    next.parseSlice();
    await slicer.yieldIfDue();
  }
  isParsing = false;
}
