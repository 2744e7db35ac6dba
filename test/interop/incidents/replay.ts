import { type HttpRequest, postAll, type Target } from "../releases/replay.ts";
import { clipsOf } from "../releases/upload-clips.ts";
import { INCIDENTS, RECORDED_MS, type Incident } from "./incidents.ts";
import { readRecording } from "./recording.ts";

/**
 * Sends the recordings to a server, moved in time so that they end at `endUnixMs`.
 *
 * @returns the Unix time in milliseconds from which each incident's `startMs` and `endMs` count.
 * @throws if the server rejects a profile, as it does by default with those over an hour old.
 */
export async function replayIncidents(
  target: Target,
  {
    endUnixMs,
    incidents = INCIDENTS,
  }: { readonly endUnixMs: number; readonly incidents?: readonly Incident[] },
  signal: AbortSignal,
): Promise<number> {
  const startUnixMs = endUnixMs - RECORDED_MS;
  for (const { service } of incidents) {
    const { startMs, uploads } = readRecording(service);
    const clips = await clipsOf(uploads);
    function* requests(): Generator<HttpRequest> {
      for (const clip of clips.toSorted((a, b) => a.startMs - b.startMs))
        yield clip.request(startUnixMs + clip.startMs - startMs, { service_name: service });
    }
    await postAll(target, requests(), signal);
  }
  return startUnixMs;
}
