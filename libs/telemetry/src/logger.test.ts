import { describe, expect, it, jest } from "@jest/globals";
import type { Clock } from "@hearth/runtime";
import type { LogLevel } from "./logger.ts";
import { memoryLogger } from "../test/support/memory-logger.ts";
import { createLogger, type RootLogger } from "./winston-logger.ts";

const LOG_LEVELS = ["debug", "info", "warn", "error"] as const;

const stoppedClock: Clock = {
  nowMs: () => 0,
  nowNanos: () => 0n,
  monotonicMs: () => 0,
  sleep: () => Promise.resolve(),
};

function recordingLogger(level: LogLevel): { logger: RootLogger; writes: string[] } {
  const writes: string[] = [];
  const sink = { write: (text: string) => writes.push(text) };
  return { logger: createLogger({ level, format: "logfmt" }, { clock: stoppedClock, sink }), writes };
}

describe("levels", () => {
  it.each([
    { level: "debug", want: ["debug", "info", "warn", "error"] },
    { level: "info", want: ["info", "warn", "error"] },
    { level: "warn", want: ["warn", "error"] },
    { level: "error", want: ["error"] },
  ] as const)("$level enables $want", ({ level, want }) => {
    const { logger, events } = memoryLogger(level);
    for (const candidate of LOG_LEVELS) logger[candidate]("event");
    expect(events.map((event) => event.level)).toEqual(want);
    expect(LOG_LEVELS.filter((candidate) => logger.isEnabled(candidate))).toEqual(want);
  });
});

describe("a child logger", () => {
  it("replaces its parent's component", () => {
    const { logger, events } = memoryLogger();
    const child = logger.child("metastore").child("raft");
    child.info("elected", { term: 3 });
    expect(events).toEqual([{ level: "info", component: "raft", message: "elected", fields: { term: 3 } }]);
  });
});

describe("the logger of a process", () => {
  it("writes the lines of one event loop iteration together", async () => {
    const { logger, writes } = recordingLogger("info");
    logger.info("one");
    logger.child("raft").warn("two", { n: 2 });
    logger.debug("never");
    expect(writes).toEqual([]);
    await new Promise(setImmediate);
    expect(writes).toEqual([
      "ts=1970-01-01T00:00:00.000Z level=info msg=one\n" +
        "ts=1970-01-01T00:00:00.000Z level=warn component=raft msg=two n=2\n",
    ]);
  });

  it("does not format a suppressed event", () => {
    const toJSON = jest.fn();
    recordingLogger("info").logger.child("raft").debug("never", { value: { toJSON } });
    expect(toJSON).not.toHaveBeenCalled();
  });

  it("keeps the fields and placeholders that have a meaning in winston", () => {
    const { logger, writes } = recordingLogger("info");
    logger.child("raft").error("%s", { message: "a", level: 1 });
    expect(writes).toEqual([
      "ts=1970-01-01T00:00:00.000Z level=error component=raft msg=%s message=a field_level=1\n",
    ]);
  });

  it("writes an error immediately, after the lines before it", () => {
    const { logger, writes } = recordingLogger("info");
    logger.info("one");
    logger.error("two");
    expect(writes).toHaveLength(1);
    expect(writes[0]).toMatch(/msg=one\n.*msg=two\n$/u);
  });

  it("writes at most 64 lines at a time, in order, without losing any", () => {
    const { logger, writes } = recordingLogger("info");
    for (let n = 0; n < 150; n++) logger.info("n", { n });
    logger.flush();
    expect(writes.map((text) => text.split("\n").length - 1)).toEqual([64, 64, 22]);
    const numbers = [...writes.join("").matchAll(/n=(\d+)\n/gu)].map((match) => Number(match[1]));
    expect(numbers).toEqual(Array.from({ length: 150 }, (_, n) => n));
  });
});
