import { describe, expect, it } from "@jest/globals";
import { loadSettings } from "@hearth/config";
import { asksForHelp } from "../settings/settings-command.ts";
import { rebuildSchemas } from "./rebuild-index.ts";

function load(argv: readonly string[], yaml = "") {
  const outcome = loadSettings(rebuildSchemas, {
    argv,
    env: {},
    readFile: () => yaml,
    versionText: "",
  });
  if (outcome.type === "print") throw new Error("expected settings, got text to print");
  return outcome.settings;
}

describe("settings of rebuild-index", () => {
  it.each([
    { argv: ["-help"], want: true },
    { argv: ["-storage.filesystem.dir=x", "--help"], want: true },
    { argv: ["-h"], want: true },
    { argv: ["-storage.filesystem.dir=-help"], want: false },
    { argv: [], want: false },
  ])("recognize a request for help: $argv is $want", ({ argv, want }) => {
    expect(asksForHelp(argv)).toBe(want);
  });

  it("name no remote metastore by default", () => {
    expect(load([]).addresses.metastore).toBe("");
    expect(load(["-metastore.address=m:9095"]).addresses.metastore).toBe("m:9095");
  });

  it("accept the server's configuration file and flags", () => {
    const yaml = "server:\n  http_listen_port: 4040\nstorage:\n  filesystem:\n    dir: /data/bucket\n";
    const settings = load(
      ["-config.file=server.yaml", "-target=all", "-metastore.raft.dir=/data/raft"],
      yaml,
    );
    expect(settings.storage.filesystemDir).toBe("/data/bucket");
    expect(settings.metastore.raftDir).toBe("/data/raft");
  });
});
