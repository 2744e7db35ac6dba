import { FailedPreconditionError, shorten, UnavailableError } from "@hearth/errors";
import { deadline, systemClock } from "@hearth/runtime";
import { Argument, Option } from "commander";
import { Agent, request } from "undici";
import { defineCommand, positiveInteger, usageError } from "../define-command.ts";
import { recordingOptions, Recordings, type RecordingFlags } from "../sources/recordings.ts";

/** The endpoints of Go's `net/http/pprof`, and whether they record over time or take a snapshot. */
const ENDPOINTS: Readonly<Record<string, { readonly path: string; readonly isTimed: boolean }>> = {
  cpu: { path: "profile", isTimed: true },
  alloc: { path: "allocs", isTimed: true },
  inuse: { path: "heap", isTimed: false },
  goroutines: { path: "goroutine", isTimed: false },
  mutex: { path: "mutex", isTimed: true },
  block: { path: "block", isTimed: true },
};

const DEFAULT_SECONDS = 10;
/** How much longer than the recording we wait for the response. */
const GRACE_MS = 30_000;
const MAX_BYTES = 256 * 2 ** 20;

export const run = defineCommand<RecordingFlags & { seconds?: number }>({
  description:
    "Fetches a profile from a running program that serves pprof over HTTP, as Go's net/http/pprof does, and shows the top calls.",
  arguments: [new Argument("<url>", "the program's address, or the full URL of a profile")],
  options: [
    new Option("--seconds <count>", `how long to record (default: ${DEFAULT_SECONDS})`).argParser(
      positiveInteger,
    ),
    new Option("-t, --type <type>", "what to record (default: cpu)").choices(Object.keys(ENDPOINTS)),
    ...recordingOptions(),
  ],
  examples: [
    "record localhost:6060",
    "record localhost:6060 --type alloc --seconds 30 -o alloc.pprof",
    "record localhost:6060 --service checkout",
  ],
  async run([address = ""], flags, context) {
    const url = urlOf(address, flags);
    // Go names the sample type `delay` in both mutex and block profiles, so we select it by that
    // name.
    const type = flags.type === "mutex" || flags.type === "block" ? "delay" : flags.type;
    const recordings = new Recordings({ ...flags, ...(type && { type }) }, context);
    const seconds = Number(url.searchParams.get("seconds") ?? 0);
    context.terminal.note(seconds > 0 ? `Recording for ${seconds} s…` : "Fetching a profile…");
    await recordings.add({ file: new File(await fetchProfile(url, seconds), "recording.pprof") });
    await recordings.show(url.host);
  },
});

function urlOf(address: string, { type = "cpu", seconds }: { type?: string; seconds?: number }): URL {
  const url = URL.parse(address.includes("://") ? address : `http://${address.replace(/^:/u, "localhost:")}`);
  if (!url || !/^https?:$/u.test(url.protocol)) throw usageError(`this is not an HTTP address: ${address}`);
  const folder = url.pathname === "/" ? "/debug/pprof" : /^(.*\/debug\/pprof)\/?$/u.exec(url.pathname)?.[1];
  if (folder !== undefined) url.pathname = `${folder}/${ENDPOINTS[type]!.path}`;
  const isTimed = Object.values(ENDPOINTS).some(
    (each) => each.isTimed && url.pathname.endsWith(`/${each.path}`),
  );
  if (seconds !== undefined || (isTimed && !url.searchParams.has("seconds")))
    url.searchParams.set("seconds", String(seconds ?? DEFAULT_SECONDS));
  return url;
}

/** The program is not Hearth, so it gets neither the token nor the tenant. */
async function fetchProfile(url: URL, seconds: number): Promise<Uint8Array<ArrayBuffer>[]> {
  // A recording sends nothing until it is over, which may take longer than the default timeout.
  const dispatcher = new Agent({ headersTimeout: 0, maxResponseSize: MAX_BYTES });
  await using _ = { [Symbol.asyncDispose]: () => dispatcher.destroy() };
  using limit = deadline(1000 * (seconds || DEFAULT_SECONDS) + GRACE_MS, systemClock);
  const printedUrl = url.origin + url.pathname;
  const { statusCode, body } = await request(url, { dispatcher, signal: limit.signal })
    .then(async (response) => ({ statusCode: response.statusCode, body: await response.body.bytes() }))
    .catch((cause: NodeJS.ErrnoException) => {
      throw new UnavailableError(`cannot fetch ${printedUrl}: ${cause.message || cause.code}`, { cause });
    });
  if (statusCode === 200) return [body as Uint8Array<ArrayBuffer>];
  const hint = statusCode === 404 ? '; does the program import _ "net/http/pprof"?' : "";
  throw new FailedPreconditionError(
    `${printedUrl} responded with ${statusCode}: ${shorten(Buffer.from(body).toString().trim())}${hint}`,
  );
}
