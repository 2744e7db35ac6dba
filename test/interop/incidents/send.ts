// Replays the incidents into a server, and prints their symptoms, but not their causes.
import { systemClock } from "@hearth/runtime";

import { print } from "../../faults/cluster/print.ts";
import { INCIDENTS } from "./incidents.ts";
import { replayIncidents } from "./replay.ts";

const [address = "", end] = process.argv.slice(2);
const endUnixMs = end === undefined ? systemClock.nowMs() : Date.parse(end);
if (!address.startsWith("http") || Number.isNaN(endUnixMs)) {
  print(
    "Usage: npx node test/interop/incidents/send.ts URL [END]\nEND is a time such as 2026-03-10T16:00Z (default: now).",
  );
  process.exit(address === "--help" ? 0 : 2);
}
await replayIncidents({ url: address.replace(/\/$/u, "") }, { endUnixMs }, new AbortController().signal);
for (const { symptom } of INCIDENTS) print(symptom);
