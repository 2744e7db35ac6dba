import { create } from "@bufbuild/protobuf";
import { expect, it } from "@jest/globals";
import { UnavailableError } from "@hearth/errors";
import { IncompletenessSchema } from "@hearth/proto/hearth/metastore/v1";
import { ManualClock } from "@hearth/testing";
import { QueryWarnings } from "./query-context.ts";
import { readIndex } from "./read-index.ts";

const large = create(IncompletenessSchema, { message: "a day is missing (40% done)", isError: true });
const small = create(IncompletenessSchema, { message: "some profiles may be missing" });

/** Reads an index whose gap is large for a while, and then is `later`. */
async function read(largeForMs: number, later?: typeof small) {
  const clock = new ManualClock();
  const untilMs = clock.monotonicMs() + largeForMs;
  const context = { signal: new AbortController().signal, tenants: ["acme"], warnings: new QueryWarnings() };
  const call = async () => ({ incompleteness: clock.monotonicMs() < untilMs ? large : later });
  const deps = { clock, limitsFor: () => ({ failOnPartialResponse: false }) };
  const error = readIndex(deps, context, call).then(
    () => undefined,
    (thrown: unknown) => thrown,
  );
  await clock.advance(10_000);
  return { error: await error, warning: context.warnings.header };
}

it("waits for a large gap that closes soon", async () => {
  expect(await read(3_000)).toEqual({ error: undefined, warning: undefined });
});

it("warns if a small gap remains", async () => {
  expect(await read(1_000, small)).toEqual({ warning: expect.stringContaining(small.message) });
});

it("fails with a retryable error that has the metastore's reason if a large gap lasts", async () => {
  const { error } = await read(3_001);
  expect(error).toBeInstanceOf(UnavailableError);
  expect(error).toMatchObject({ message: expect.stringContaining(large.message), retryAfterMs: 5_000 });
});
