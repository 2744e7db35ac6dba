import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";

import { realFileNames } from "../../libs/formats/test/real-files.ts";
import { replayFlags, longPushTimeouts, ServerProcess } from "../support/server-process.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { differences } from "./differences.ts";
import { loadGoldenCase, loadGoldenCases } from "./golden-case.ts";
import { checkRealProfile } from "./real-profiles.ts";
import { replayCase, recordedResponse } from "./replay-case.ts";
import { meaningOf } from "./meaning.ts";

/** The timeout is generous, because five cases run at once and slow each other down. */
const TIMEOUT_MS = 120_000;
/**
 * Short segments speed up the cases, which push their profiles one at a time and wait for each push
 * to be flushed.
 */
const SHORT_SEGMENTS = "-segment-writer.segment-duration=50ms";

/**
 * To run these tests against an existing server, set `CONFORMANCE_URL=http://host:port`. The server
 * must not contain any data.
 */
describe("responses agree with those of Grafana Pyroscope", () => {
  const folder = temporaryFolder("conformance");
  const running = process.env["CONFORMANCE_URL"];
  let server: Pick<ServerProcess, "url" | "logs" | typeof Symbol.asyncDispose>;

  beforeAll(async () => {
    server =
      running === undefined
        ? await ServerProcess.start({
            dir: folder.path,
            flags: [...replayFlags, ...longPushTimeouts, SHORT_SEGMENTS],
          })
        : { url: running, logs: "", [Symbol.asyncDispose]: () => Promise.resolve() };
  });

  afterAll(async () => {
    await server[Symbol.asyncDispose]();
    folder.remove();
  });

  it.concurrent.each(loadGoldenCases())(
    "$name: $about",
    async (golden) => {
      expect(await replayCase(server.url, golden)).toEqual([]);
    },
    TIMEOUT_MS,
  );

  it.concurrent.each(realFileNames(/./u))(
    "%s gives the independently computed result",
    async (file) => {
      expect(await checkRealProfile(server.url, file)).toEqual([]);
    },
    TIMEOUT_MS,
  );

  it("none of the requests makes Node print a warning", () => {
    expect(server.logs).not.toMatch(/^\(node:\d+\) \w*Warning/mu);
  });
});

describe("a listed difference", () => {
  it("refers to a recorded response and differs from it", () => {
    for (const [place, { better }] of Object.entries(differences)) {
      const [name = "", id = ""] = place.split("/");
      const golden = loadGoldenCase(name);
      const step = golden.steps.find((each) => each.id === id) ?? { id };
      expect(meaningOf(step, recordedResponse(golden, step))).not.toEqual(meaningOf(step, better));
    }
  });
});
