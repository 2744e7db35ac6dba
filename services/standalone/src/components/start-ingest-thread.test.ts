import { failureText } from "@hearth/errors";
import { expect, it } from "@jest/globals";
import { startIngestThread } from "./start-ingest-thread.ts";

it("gives up on a thread that neither starts nor fails", async () => {
  const service = { startThread: () => Promise.withResolvers<void>().promise };
  const instantClock = { sleep: () => Promise.resolve() };
  expect(await startIngestThread(service, instantClock).catch(failureText)).toMatch(
    /^cannot start the ingest thread: .* took too long: limit_ms=60000/,
  );
});
