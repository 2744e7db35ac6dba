import { systemRandom, type Clock } from "@hearth/runtime";
import { describeProgress } from "@hearth/reports/text/explanations";
import { ServerApi, type Fetch, type ServerAddress } from "./server-api.ts";

const POLL_MS = 1000;

/** Returns a `fetch` that shows the progress of each exact query until its response arrives. */
export function withProgress(
  { address, fetch }: { readonly address: ServerAddress; readonly fetch: Fetch },
  clock: Clock,
  show: (text: string) => void,
): Fetch {
  const api = new ServerApi(address, "read", fetch);
  const startMs = clock.monotonicMs();
  const follow = async (id: string, signal: AbortSignal): Promise<never> => {
    for (;;) {
      await clock.sleep(POLL_MS, signal);
      const progress = await api
        .get(`api/v1/query-progress?id=${id}`, signal)
        .then((body) => JSON.parse(new TextDecoder().decode(body)) as object)
        // The query itself reports any problem with the server.
        .catch(() => ({}));
      signal.throwIfAborted();
      show(`${describeProgress(progress)} (${Math.floor((clock.monotonicMs() - startMs) / 1000)} s)`);
    }
  };
  return (target, request) => {
    if (!request.headers["x-hearth-exact"]) return fetch(target, request);
    const id = systemRandom.fill(new Uint8Array(12)).join("-");
    const done = new AbortController();
    const response = fetch(target, { ...request, headers: { ...request.headers, "x-hearth-query-id": id } });
    return Promise.race([response, follow(id, done.signal)]).finally(() => done.abort());
  };
}
