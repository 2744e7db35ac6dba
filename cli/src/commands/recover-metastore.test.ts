import { describe, expect, it } from "@jest/globals";
import { loadSettings, SettingsError } from "@hearth/config";
import { recoverSchemas } from "./recover-metastore.ts";

function load(argv: readonly string[], yaml = "") {
  const outcome = loadSettings(recoverSchemas, {
    argv,
    env: {},
    readFile: () => yaml,
    versionText: "",
    modulesText: "",
  });
  if (outcome.type === "print") throw new Error("expected settings, got text to print");
  return outcome.settings;
}

describe("settings of recover-metastore", () => {
  it.each([
    { argv: [], want: false },
    { argv: ["--accept-data-loss"], want: true },
    { argv: ["-accept-data-loss", "-metastore.raft.dir=x"], want: true },
    { argv: ["-accept-data-loss=false"], want: false },
  ])("accept data loss only if the flag is set: $argv", ({ argv, want }) => {
    expect(load(argv).recovery.acceptDataLoss).toBe(want);
  });

  it("accept the server's configuration file and flags", () => {
    const yaml =
      "metastore:\n  raft:\n    server_id: meta-0:9099\n    bootstrap_peers: [meta-0:9099, meta-1:9099]\n";
    const { metastore } = load(["-config.file=server.yaml", "-metastore.raft.dir=/data/raft"], yaml);
    expect(metastore).toMatchObject({
      raftDir: "/data/raft",
      serverId: "meta-0:9099",
      bootstrapPeers: ["meta-0:9099", "meta-1:9099"],
    });
  });

  it("do not read accept-data-loss from a file, where it would be left behind", () => {
    expect(() => load(["-config.file=server.yaml"], "accept_data_loss: true\n")).toThrow(SettingsError);
  });
});
