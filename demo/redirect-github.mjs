// The demo preloads this into its server, so that requests for source code go to `git-host.ts`.
// That includes libraries, because the shop's made-up lines would not fit their real source.
const RAW_FILE = /^https:\/\/raw\.githubusercontent\.com\/[^/]+\/[^/]+(\/.*)$/u;
const host = new URL(import.meta.url).searchParams.get("host");
const realFetch = globalThis.fetch;

globalThis.fetch = (input, init) => {
  const path = RAW_FILE.exec(input instanceof Request ? input.url : input.toString())?.[1];
  return path ? realFetch(`${host}${path}`, { signal: init?.signal }) : realFetch(input, init);
};
