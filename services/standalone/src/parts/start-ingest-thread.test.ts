import { expect, it } from "@jest/globals";
import { startIngestThread } from "./start-ingest-thread.ts";

it("gives up on a thread that neither starts nor fails", async () => {
  const service = { startThread: () => Promise.withResolvers<void>().promise };
  const instantClock = { sleep: () => Promise.resolve() };
  await expect(startIngestThread(service, instantClock)).rejects.toThrow(
    /^cannot start the ingest thread: .* took too long: limit_ms=60000/,
  );
});
