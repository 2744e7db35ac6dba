import type { Transport } from "@connectrpc/connect";
import { describe, expect, it } from "@jest/globals";
import { Connection } from "@hearth/rpc/clients";
import { FailedPreconditionError, UnavailableError } from "@hearth/errors";
import { type ObjectStore } from "@hearth/object-store";
import { MemoryObjectStore } from "@hearth/object-store/testing";
import { HealthCheckResponse_ServingStatus as ServingStatus } from "@hearth/proto/grpc/health/v1";
import { QueryBackendService } from "@hearth/proto/hearth/query/v1";
import { IndexService } from "@hearth/proto/hearth/metastore/v1";
import { RaftNodeService } from "@hearth/proto/raft_node";
import { implement, inProcessTransport } from "@hearth/rpc";
import { systemClock } from "@hearth/runtime";

import { metastoreCheck, componentCheck, storageCheck } from "./dependency-checks.ts";

const { signal } = new AbortController();
const responding = (respond: () => unknown): Transport =>
  ({ unary: async () => ({ message: respond(), header: new Headers(), trailer: new Headers() }) }) as never;
const failing = (error: Error): Transport =>
  responding(() => {
    throw error;
  });

describe("storageCheck", () => {
  const path = "/var/lib/hearth";
  const full = new UnavailableError("failed", { cause: Object.assign(new Error("x"), { code: "ENOSPC" }) });

  it.each(["read", "write"] as const)(
    "passes for %s access to a working bucket, and leaves it empty",
    async (use) => {
      const store = new MemoryObjectStore({ clock: systemClock });
      expect(await storageCheck(store, { path, use }).check(signal)).toBeUndefined();
      const keys: unknown[] = [];
      for await (const entry of store.list("", {}, signal)) keys.push(entry);
      expect(keys).toEqual([]);
    },
  );

  it("reports the directory, the problem and the remedy", async () => {
    const store = { checkAccess: () => Promise.reject(full) } as unknown as ObjectStore;
    expect(await storageCheck(store, { path, use: "write" }).check(signal)).toBe(
      "cannot write profiles in /var/lib/hearth: no space left on the disk: free some space or enlarge the disk (ENOSPC)",
    );
  });
});

describe("metastoreCheck", () => {
  it("passes if a metastore responds, and otherwise reports the address", async () => {
    expect(
      await metastoreCheck(
        responding(() => ({})),
        "meta:9095",
      ).check(signal),
    ).toBeUndefined();
    const reason = await metastoreCheck(failing(new UnavailableError("refused")), "meta:9095").check(signal);
    expect(reason).toMatch(/meta:9095.*-metastore\.address.*refused/u);
  });

  it("fails if the leader rejects queries", async () => {
    const rejecting = inProcessTransport(
      [
        implement(RaftNodeService, { readIndex: () => ({}) }),
        implement(IndexService, {
          getBlocks: () => Promise.reject(new FailedPreconditionError("the bucket is another's")),
        }),
      ],
      [],
    );
    expect(await metastoreCheck(rejecting, "meta:9095").check(signal)).toContain("the bucket is another's");
  });
});

describe("componentCheck", () => {
  const component = {
    name: "query backend",
    service: QueryBackendService,
    address: "backend:9095",
    flag: "-query-backend.address",
  };
  const serving = responding(() => ({ status: ServingStatus.SERVING }));
  const notServing = responding(() => ({ status: ServingStatus.NOT_SERVING }));
  const refused = failing(new UnavailableError("connection refused"));

  it.each([
    { name: "passes if one process serves", members: [refused, notServing, serving], want: undefined },
    {
      name: "reports address and flag if no process responds",
      members: [refused],
      want: /backend:9095.*-query-backend\.address.*refused/u,
    },
    {
      name: "reports a process that is not ready",
      members: [notServing],
      want: /not ready; check its \/ready/u,
    },
    { name: "reports a name without addresses", members: [], want: /no address/u },
  ])("$name", async ({ members, want }) => {
    const pool = { members: members.map(connection) };
    const reason = await componentCheck(pool, component).check(signal);
    expect(reason === undefined || want?.test(JSON.stringify(reason))).toBe(true);
    expect(reason === undefined).toBe(want === undefined);
  });

  function connection(transport: Transport, at: number): Connection {
    const closable = { ...transport, [Symbol.asyncDispose]: async () => {} };
    return new Connection({ id: `${at}`, host: "backend", port: 9095 }, closable);
  }
});
