import { describe, expect, it } from "@jest/globals";
import { UnavailableError } from "@hearth/errors";
import { entrySizeBytes, type LogEntry } from "@hearth/raft";
import { ManualClock } from "@hearth/testing";
import type { FrameMessage } from "./frame.ts";
import { ForeignEnvelopeError } from "./envelope.ts";
import { SendQueue, type SendQueueDeps, type SendQueueSettings } from "./send-queue.ts";
import { decodeFrame } from "./wire-messages.ts";
import { Recorded, RecordingObserver } from "../../test/transport/support/recorded.ts";
import {
  append,
  chained,
  chainOf,
  commands,
  from,
  heartbeat,
  start,
  to,
} from "../../test/transport/support/samples.ts";

interface Call {
  readonly messages: FrameMessage[];
  readonly respond: () => void;
  readonly fail: (error?: Error) => void;
}

/** Creates a send queue whose deliveries stay pending until the test completes or fails them. */
function sendQueueWith(options: Partial<SendQueueDeps> & { settings?: Partial<SendQueueSettings> } = {}) {
  const calls = new Recorded<Call>();
  const observer = new RecordingObserver();
  const clock = new ManualClock();
  const signals = new Recorded<string>();
  const sendQueue = new SendQueue(
    {
      node: to,
      clock,
      random: { next: () => 0.5, fill: (bytes) => bytes },
      observer,
      deliver: (frame, signal) =>
        new Promise((resolve, reject) => {
          const fail = (error: Error = new UnavailableError("away")): void => reject(error);
          signal.addEventListener("abort", () => fail());
          calls.add({ messages: decodeFrame(frame, { from, to, chainOf }), respond: resolve, fail });
        }),
      onUnreachable: (node) => signals.add(`unreachable ${node}`),
      ...options,
    },
    {
      queue: { messageCount: 4, sizeBytes: 4 * 1024 * 1024 },
      minBackoffMs: 50,
      maxBackoffMs: 2_000,
      ...options.settings,
    },
  );
  return { sendQueue, calls, observer, clock, signals };
}

/** Waits until there are `count` calls, and returns the last of them. */
async function callOf(calls: Recorded<Call>, count: number): Promise<Call> {
  return (await calls.first(count)).at(-1)!;
}

describe("a send queue", () => {
  it("combines messages of one turn in a frame, and messages that arrive meanwhile in the next", async () => {
    const { sendQueue, calls, observer } = sendQueueWith();
    await using _ = sendQueue;
    sendQueue.send(heartbeat(1));
    sendQueue.send(heartbeat(2));
    const first = await callOf(calls, 1);
    for (const id of [3, 4, 5]) sendQueue.send(heartbeat(id));
    first.respond();
    const second = await callOf(calls, 2);
    second.respond();
    await observer.events.first(2);
    expect(first.messages).toEqual([heartbeat(1), heartbeat(2)]);
    expect(second.messages).toEqual([3, 4, 5].map(heartbeat));
    expect(observer.events.all).toEqual(["sent 2", "sent 3"]);
  });

  it("drops messages that do not fit, and reports this asynchronously", async () => {
    const { sendQueue, calls, observer, signals } = sendQueueWith();
    await using _ = sendQueue;
    sendQueue.send(heartbeat(1));
    await calls.first(1);
    for (let id = 2; id <= 7; id++) sendQueue.send(heartbeat(id));
    expect(signals.all).toEqual([]);
    await signals.first(2);
    expect(signals.all).toEqual([`unreachable ${to}`, `unreachable ${to}`]);
    expect(observer.events.all).toEqual(["dropped 1 queue-full", "dropped 1 queue-full"]);
    (await callOf(calls, 1)).respond();
    expect((await callOf(calls, 2)).messages).toEqual([2, 3, 4, 5].map(heartbeat));
  });

  it("also limits the queue in bytes, but accepts a single message of any size", async () => {
    const { sendQueue, calls, observer } = sendQueueWith({
      settings: { queue: { messageCount: 99, sizeBytes: 5_000 } },
    });
    await using _ = sendQueue;
    const message = append(start, chained(start, commands(1, 20_000)));
    sendQueue.send(message);
    sendQueue.send(message);
    expect(observer.events.all).toEqual(["dropped 1 queue-full"]);
    expect((await callOf(calls, 1)).messages).toHaveLength(1);
  });

  it("limits frames to 1 MiB", async () => {
    const { sendQueue, calls } = sendQueueWith();
    await using _ = sendQueue;
    const message = append(start, chained(start, commands(4, 100_000)));
    for (let i = 0; i < 4; i++) sendQueue.send(message);
    const first = await callOf(calls, 1);
    first.respond();
    const second = await callOf(calls, 2);
    expect([first, second].map(({ messages }) => messages.length)).toEqual([2, 2]);
  });

  it("splits an Append that exceeds a frame", async () => {
    const { sendQueue, calls } = sendQueueWith();
    await using _ = sendQueue;
    const entries = chained(start, commands(3, 700_000));
    sendQueue.send(append(start, entries));
    const parts: FrameMessage[] = [];
    for (let count = 1; count <= 3; count++) {
      const call = await callOf(calls, count);
      parts.push(...call.messages);
      call.respond();
    }
    expect(parts.map(rangeOf)).toEqual([
      [10, 11],
      [11, 12],
      [12, 13],
    ]);
  });

  it("loses the messages of a failed call, reports this once, and waits longer each time", async () => {
    const { sendQueue, calls, observer, clock, signals } = sendQueueWith();
    await using _ = sendQueue;
    for (let failures = 1; failures <= 8; failures++) {
      sendQueue.send(heartbeat(failures));
      (await callOf(calls, failures)).fail();
      await clock.whenSleeping();
      expect(signals.all).toHaveLength(failures);
      clock.jump(2_000);
    }
    expect(clock.slept).toEqual([25, 50, 100, 200, 400, 800, 1_000, 1_000]);
    sendQueue.send(heartbeat(9));
    (await callOf(calls, 9)).respond();
    await observer.events.first(9);
    sendQueue.send(heartbeat(10));
    (await callOf(calls, 10)).fail(new ForeignEnvelopeError("no"));
    await clock.whenSleeping();
    expect(clock.slept.at(-1)).toBe(25);
    expect(observer.events.all.slice(-3)).toEqual(["dropped 1 call-failed", "sent 1", "dropped 1 rejected"]);
  });

  it("keeps messages that arrive while it waits after a failure", async () => {
    const { sendQueue, calls, clock } = sendQueueWith();
    await using _ = sendQueue;
    sendQueue.send(heartbeat(1));
    (await callOf(calls, 1)).fail();
    await clock.whenSleeping();
    sendQueue.send(heartbeat(2));
    sendQueue.send(heartbeat(3));
    expect(calls.all).toHaveLength(1);
    clock.jump(50);
    expect((await callOf(calls, 2)).messages).toEqual([heartbeat(2), heartbeat(3)]);
  });

  it("drops messages that cannot be encoded, and continues", async () => {
    const { sendQueue, calls, observer } = sendQueueWith();
    await using _ = sendQueue;
    sendQueue.send({ ...heartbeat(1), term: -1 });
    await observer.events.first(1);
    sendQueue.send(heartbeat(2));
    (await callOf(calls, 1)).respond();
    await observer.events.first(2);
    expect(observer.events.all).toEqual(["dropped 1 not-sendable", "sent 1"]);
  });

  it("aborts the current call when it is closed, without reporting an unreachable peer", async () => {
    const { sendQueue, calls, observer, signals } = sendQueueWith();
    sendQueue.send(heartbeat(1));
    await calls.first(1);
    sendQueue.send(heartbeat(2));
    await sendQueue[Symbol.asyncDispose]();
    await sendQueue[Symbol.asyncDispose]();
    sendQueue.send(heartbeat(3));
    expect(observer.events.all).toEqual(["dropped 1 closed", "dropped 1 closed", "dropped 1 closed"]);
    expect(signals.all).toEqual([]);
  });

  it("can be closed while it waits after a failure", async () => {
    const { sendQueue, calls, clock } = sendQueueWith();
    sendQueue.send(heartbeat(1));
    (await callOf(calls, 1)).fail();
    await clock.whenSleeping();
    await sendQueue[Symbol.asyncDispose]();
    expect(calls.all).toHaveLength(1);
  });
});

describe("an Append that exceeds a frame", () => {
  const log = chained(start, commands(40, 100_000));

  it("is sent in consecutive parts of up to 1 MiB, before later messages", async () => {
    const { sendQueue, calls } = sendQueueWith({});
    await using _ = sendQueue;
    sendQueue.send(append(start, log.slice(0, 25)));
    sendQueue.send(append(positionOf(log[24]!), log.slice(25, 26)));
    const parts: FrameMessage[] = [];
    for (let count = 1; count <= 3; count++) {
      const call = await callOf(calls, count);
      parts.push(...call.messages);
      call.respond();
    }
    expect(parts.map(rangeOf)).toEqual([
      [10, 20],
      [20, 30],
      [30, 35],
      [35, 36],
    ]);
    expect(parts.every((part) => part.type === "append" && sizeOf(part.entries) <= 1024 * 1024)).toBe(true);
  });
});

/**
 * Returns the range of an Append message as a pair: the index just before its first entry, and the
 * index of its last entry.
 */
function rangeOf(message: FrameMessage): unknown {
  return message.type === "append" && [message.prev.index, message.entries.at(-1)?.index];
}

function positionOf({ index, term, chain }: LogEntry) {
  return { index, term, chain };
}

function sizeOf(entries: readonly LogEntry[]): number {
  return entries.reduce((sum, entry) => sum + entrySizeBytes(entry), 0);
}
