import { systemClock, systemRandom, type Clock } from "@hearth/runtime";
import { RaftTransport, type RaftTransportDeps } from "../../../src/transport/raft-transport.ts";
import {
  defaultRaftTransportSettings,
  type RaftTransportSettings,
} from "../../../src/transport/transport-settings.ts";
import { Recorded, RecordingObserver } from "./recorded.ts";
import { identityOf } from "./samples.ts";

/** Creates the sending side of a node. `origins` maps each peer's node ID to its address. */
export function sender(
  origins: Readonly<Record<string, string>>,
  options: Partial<RaftTransportDeps> & { settings?: Partial<RaftTransportSettings>; nodeId?: string } = {},
) {
  const { settings, nodeId = "self:9099/0", ...deps } = options;
  const observer = new RecordingObserver();
  const signals = new Recorded<string>();
  const clock: Clock = deps.clock ?? systemClock;
  const transport = new RaftTransport(
    {
      identity: identityOf(nodeId),
      clock,
      random: systemRandom,
      observer,
      onUnreachable: (node) => signals.add(`unreachable ${node}`),
      resolve: (node) => origins[node],
      ...deps,
    },
    { ...defaultRaftTransportSettings, ...settings },
  );
  return { nodeId, transport, observer, signals, clock };
}
