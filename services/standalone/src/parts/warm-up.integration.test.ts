import type { QueryBackendService } from "@hearth/query-backend";
import { noopLogger } from "@hearth/telemetry";
import { expect, it } from "@jest/globals";
import type { ProcessContext } from "../process-context.ts";
import { warmUpPart } from "./warm-up.ts";

/** Starts a warm-up that lasts until the test settles `running`. */
function startWarmUp(resources: AsyncDisposableStack, targets: readonly string[]) {
  const running = Promise.withResolvers<void>();
  const context = {
    resources,
    logger: noopLogger,
    runs: (target: string) => targets.includes(target),
  } as unknown as ProcessContext;
  const backend = {
    openSample: () => Promise.resolve({ warmUp: () => running.promise }),
  } as unknown as QueryBackendService;
  const part = warmUpPart(context, backend);
  part.onListening?.();
  const problems = (): unknown[] =>
    part.checks.flatMap(({ check }) => check(new AbortController().signal) ?? []);
  return { running, problems };
}

it.each(["resolve", "reject"] as const)(
  "keeps a lone query backend unready until its warm-up ends, however it does (%s)",
  async (outcome) => {
    await using resources = new AsyncDisposableStack();
    const { running, problems } = startWarmUp(resources, ["query-backend"]);
    await new Promise(setImmediate);
    expect(problems()).toEqual(["it is warming up"]);
    running[outcome]();
    await new Promise(setImmediate);
    expect(problems()).toEqual([]);
  },
);

it("does not delay a process that also answers queries itself", async () => {
  await using resources = new AsyncDisposableStack();
  const { running, problems } = startWarmUp(resources, ["query-backend", "query-frontend"]);
  await new Promise(setImmediate);
  expect(problems()).toEqual([]);
  running.reject();
});
