import { CanceledError, InvalidArgumentError, shorten, UnavailableError } from "@hearth/errors";
import { childController } from "@hearth/runtime";
import { needs, type Routes } from "@hearth/server";
import type { FastifyRequest } from "fastify";

import type { ProfileName } from "./recording.ts";

type Recorder = (name: ProfileName, durationMs: number, signal: AbortSignal) => Promise<Uint8Array>;

interface Limits {
  readonly defaultSeconds: number;
  /** V8 keeps every sample in memory until the end, so this limits the size of a recording. */
  readonly maxSeconds: number;
}

const PROFILES: ReadonlyMap<ProfileName, Limits> = new Map([
  ["profile", { defaultSeconds: 30, maxSeconds: 300 }],
  ["heap", { defaultSeconds: 10, maxSeconds: 300 }],
  ["allocs", { defaultSeconds: 10, maxSeconds: 60 }],
]);

/** Serves the profiles of this process under `/debug/pprof`, as Go's `net/http/pprof` does. */
export function pprofRoutes(record: Recorder): Routes {
  return (app) => {
    const closing = new AbortController();
    // The server waits for running requests when it closes, and a recording can take minutes.
    app.addHook("preClose", async () => closing.abort(new UnavailableError("the server is shutting down")));
    for (const [name, limits] of PROFILES) {
      app.get(
        `/debug/pprof/${name}`,
        { ...needs("monitor"), exposeHeadRoute: false },
        async (request, reply) => {
          const durationMs = secondsOf(request, limits) * 1000;
          using call = childController(closing.signal);
          reply.raw.once("close", () => call.abort(new CanceledError("the client disconnected")));
          const pprof = await record(name, durationMs, call.signal);
          return await reply
            .type("application/octet-stream")
            .header("content-disposition", `attachment; filename="${name}"`)
            .header("cache-control", "no-store")
            .send(pprof);
        },
      );
    }
  };
}

function secondsOf(request: FastifyRequest, { defaultSeconds, maxSeconds }: Limits): number {
  const { seconds: text = defaultSeconds } = request.query as { seconds?: unknown };
  const seconds = Number(text);
  if (seconds > 0 && seconds <= maxSeconds) return seconds;
  throw new InvalidArgumentError(
    `seconds must be a positive number: got=${shorten(String(text))} limit=${maxSeconds} (not configurable)`,
  );
}
