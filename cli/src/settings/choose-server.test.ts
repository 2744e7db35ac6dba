import { describe, expect, it } from "@jest/globals";
import { chooseServer, type ServerIdentity, type ServerCriteria } from "./choose-server.ts";

const pod = { pid: 1, workingDirectory: "/", configFile: "/etc/c.yaml", bucket: "s3://a/", raftDir: "/r1" };
const peer = { ...pod, pid: 2, raftDir: "/r2" };
const other = { pid: 3, workingDirectory: "/clone", configFile: "", bucket: "/b", raftDir: "/r3" };
const nowhere = { bucket: undefined, raftDir: undefined };
const BARE: ServerCriteria = {
  pid: undefined,
  workingDirectory: "/home",
  configFile: undefined,
  withoutFile: nowhere,
  withFile: nowhere,
  hasOwnData: false,
};
const bucket = (name: string) => ({ ...nowhere, bucket: name });

describe("chooseServer", () => {
  it.each<{
    name: string;
    servers?: ServerIdentity[];
    criteria: Partial<ServerCriteria>;
    want: number | string;
  }>([
    { name: "takes the only server", servers: [other], criteria: {}, want: 3 },
    {
      name: "leaves it alone if this directory has data",
      servers: [other],
      criteria: { hasOwnData: true },
      want: "none",
    },
    { name: "does not guess between installations", criteria: {}, want: "several" },
    { name: "prefers the same working directory", criteria: { workingDirectory: "/clone" }, want: 3 },
    { name: "goes by process ID", criteria: { pid: 2 }, want: 2 },
    { name: "goes by bucket", criteria: { withoutFile: bucket("/b") }, want: 3 },
    { name: "goes by index", criteria: { withoutFile: { ...nowhere, raftDir: "/r2" } }, want: 2 },
    {
      name: "goes by a file that only the server can expand",
      criteria: { configFile: pod.configFile, withFile: undefined },
      want: 1,
    },
    {
      name: "goes by the bucket in another file",
      criteria: { configFile: "/x.yaml", withFile: bucket("/b") },
      want: 3,
    },
    {
      name: "never takes a server of another bucket",
      criteria: { workingDirectory: "/", withoutFile: bucket("/c") },
      want: "none",
    },
    {
      name: "not even if it has the same file",
      criteria: { configFile: pod.configFile, withoutFile: bucket("/c") },
      want: "none",
    },
    {
      name: "not even if it has the process ID",
      criteria: { pid: 1, withoutFile: bucket("/c") },
      want: "none",
    },
    {
      name: "never takes a server of another index",
      criteria: { withoutFile: { bucket: "/b", raftDir: "/r9" } },
      want: "none",
    },
  ])("$name", ({ servers = [other, peer, pod], criteria, want }) => {
    const choice = chooseServer(servers, { ...BARE, ...criteria });
    expect(choice.type === "one" ? choice.server.pid : choice.type).toBe(want);
  });
});
