import { join } from "node:path";

import { describe, expect, it } from "@jest/globals";
import { readTlsFiles, serverTls, type TlsPaths } from "@hearth/server";
import { ManualClock } from "@hearth/testing";
import { listen } from "../../test/transport/support/listening-node.ts";
import { heartbeat } from "../../test/transport/support/samples.ts";
import { sender } from "../../test/transport/support/sending-node.ts";

const folder = join(import.meta.dirname, "..", "..", "test", "transport", "certificates");
const NODE = pathsOf("node");
const UNTRUSTED = pathsOf("untrusted");
const readPeerTls = (paths: TlsPaths) => readTlsFiles(paths, "-metastore.raft.tls");
function pathsOf(name: string): TlsPaths {
  return {
    caPath: join(folder, "ca.crt"),
    certPath: join(folder, `${name}.crt`),
    keyPath: join(folder, `${name}.key`),
  };
}

describe("nodes with certificates", () => {
  it("can communicate if both were signed by the same authority", async () => {
    const tls = await readPeerTls(NODE);
    await using peer = await listen({ tls: serverTls(tls) });
    const self = sender({ [peer.nodeId]: peer.origin }, { tls });
    await using _ = self.transport;
    self.transport.send({ ...heartbeat(1), to: peer.nodeId });
    await peer.messages.first(1);
    await self.observer.events.first(1);
    expect(self.observer.events.all).toEqual(["sent 1"]);
  });

  it.each([
    { name: "the other one has an untrusted certificate", own: NODE, other: UNTRUSTED },
    { name: "the sender has an untrusted certificate", own: UNTRUSTED, other: NODE },
    { name: "the sender has no certificate", own: undefined, other: NODE },
  ])("cannot communicate if $name", async ({ own, other }) => {
    await using peer = await listen({ tls: serverTls(await readPeerTls(other)) });
    const tls = own && (await readPeerTls(own));
    const self = sender({ [peer.nodeId]: peer.origin }, { clock: new ManualClock(), ...(tls && { tls }) });
    await using _ = self.transport;
    self.transport.send({ ...heartbeat(1), to: peer.nodeId });
    await self.signals.first(1);
    expect(self.observer.events.all).toEqual(["dropped 1 call-failed"]);
    expect(peer.messages.all).toEqual([]);
  });

  it("report which file is missing", async () => {
    const paths = { ...NODE, keyPath: join(folder, "nowhere.key") };
    await expect(readPeerTls(paths)).rejects.toThrow(paths.keyPath);
  });

  it.each([
    { setting: "caPath", flag: "-metastore.raft.tls-ca-path" },
    { setting: "certPath", flag: "-metastore.raft.tls-cert-path" },
    { setting: "keyPath", flag: "-metastore.raft.tls-key-path" },
  ])("report $flag if it is a folder or not a PEM file", async ({ setting, flag }) => {
    const { dirname, filename } = import.meta;
    await expect(readPeerTls({ ...NODE, [setting]: dirname })).rejects.toThrow(`${flag} cannot be read`);
    await expect(readPeerTls({ ...NODE, [setting]: filename })).rejects.toThrow(
      `${flag} must name a PEM file`,
    );
  });
});
