import type { Transport } from "@connectrpc/connect";
import { describe, expect, it } from "@jest/globals";
import { NotLeaderError, UnavailableError } from "@hearth/errors";
import { IndexService } from "@hearth/proto/hearth/metastore/v1";
import { seededRandom, systemClock } from "@hearth/runtime";

import type { ClosableTransport } from "../undici-transport.ts";
import { GroupTransport } from "./group-transport.ts";
import { MetastoreGroup } from "./metastore-group.ts";

const OWN = "own:1";
const leaderIs = (name: string): NotLeaderError =>
  new NotLeaderError("not the leader", { leader: { id: `${name}/0`, address: name } });

/**
 * A fake multi-node metastore. Calls to a node that is listed in `failures` fail with the
 * corresponding error.
 */
class Nodes {
  peerNames: readonly string[] = ["host:2", "host:3"];
  readonly failures = new Map<string, Error>();
  readonly asked: string[] = [];
  readonly closed: string[] = [];
  readonly group = new MetastoreGroup({ name: OWN, transport: this.connectPeer(OWN) }, this);
  readonly #transport = new GroupTransport(this.group, { clock: systemClock, random: seededRandom(1) });

  connectPeer(name: string): ClosableTransport {
    const unary = async (): Promise<unknown> => {
      this.asked.push(name);
      const failure = this.failures.get(name);
      if (failure) throw failure;
      return { stream: false };
    };
    const transport = { unary, stream: unary } as unknown as Transport;
    return { ...transport, [Symbol.asyncDispose]: async () => void this.closed.push(name) };
  }

  async call(): Promise<void> {
    await this.#transport.unary(IndexService.method.addBlocks, undefined, 60_000, undefined, {});
  }
}

describe("calls from a process that runs a metastore", () => {
  it("go only to its own node while that is the leader", async () => {
    const nodes = new Nodes();
    await nodes.call();
    await nodes.call();
    expect(nodes.asked).toEqual([OWN, OWN]);
  });

  it("follow its own node's hint to the leader, even if several nodes share a host", async () => {
    const nodes = new Nodes();
    nodes.failures.set(OWN, leaderIs("host:3"));
    await nodes.call();
    expect(nodes.asked).toEqual([OWN, "host:3"]);
  });

  it("go to the peers if its own node cannot respond", async () => {
    const nodes = new Nodes();
    nodes.failures.set(OWN, new UnavailableError("starting"));
    nodes.failures.set("host:2", leaderIs("host:3"));
    await nodes.call();
    expect(nodes.asked).toEqual([OWN, "host:2", "host:3"]);
  });

  it("follow changes of the group's members; connections to former members are closed", async () => {
    const nodes = new Nodes();
    const names = (): string[] => nodes.group.members.map(({ address }) => address.id);
    expect(names()).toEqual([OWN, "host:2", "host:3"]);
    nodes.peerNames = ["host:3", "host:4"];
    expect(names()).toEqual([OWN, "host:3", "host:4"]);
    expect(nodes.closed).toEqual(["host:2"]);
    await nodes.group[Symbol.asyncDispose]();
    expect(nodes.closed).toEqual(["host:2", "host:3", "host:4"]);
  });
});
