import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { effectOfDeleting, TENANT_DATA, type DeletableKind } from "@hearth/tenant-store";
import { afterAll, beforeAll, describe, expect, it } from "@jest/globals";
import { freePorts } from "@hearth/testing";
import { goldenFlags, longPushTimeouts, ServerProcess } from "../../support/server-process.ts";
import { temporaryFolder } from "../../support/temporary-folder.ts";
import { waitUntil } from "../../support/wait-until.ts";
import { Tenant } from "./deletion-client.ts";
import { PROBES } from "./tenant-data-probes.ts";

const TIMEOUT_MS = 120_000;
/** The marks are hexadecimal, so that they can serve as build IDs. */
const MARKS = {
  tenant: "dead01dead01",
  profiles: "dead02dead02",
  bystander: "dead03dead03",
  later: "dead04dead04",
};

describe("every kind of a tenant's data, in separate processes,", () => {
  const folder = temporaryFolder("tenant-data");
  const kinds = (Object.keys(PROBES) as DeletableKind[]).filter((kind) => typeof PROBES[kind] === "function");
  const keptByDeleteProfiles = kinds.filter((kind) => TENANT_DATA[kind].deletedWith === "tenant");
  let startStorage: (cleanupInterval: string) => Promise<ServerProcess>;
  let storage: ServerProcess;
  let frontend: ServerProcess;
  const readable = new Map<string, () => Promise<string[]>>();

  /** Stores every kind of data, and returns a function that lists the kinds that can be read. */
  async function storeAll(tenant: string, mark: string): Promise<() => Promise<string[]>> {
    const urls = { distributorUrl: storage.url, frontendUrl: frontend.url };
    const clients = {
      ...urls,
      distributor: new Tenant(storage.url, tenant),
      frontend: new Tenant(frontend.url, tenant),
    };
    const reads: [string, () => Promise<unknown>][] = [];
    for (const [kind, probe] of Object.entries(PROBES))
      if (typeof probe === "function") reads.push([kind, await probe(clients, mark)]);
    return async () => {
      const responses = await Promise.all(reads.map(([, read]) => read()));
      return reads
        .filter((_, index) => JSON.stringify(responses[index]).includes(mark))
        .map(([kind]) => kind);
    };
  }

  beforeAll(async () => {
    const [http = 0, rpc = 0] = await freePorts(2);
    const target = "-target=distributor,segment-writer,metastore,query-backend";
    startStorage = (cleanupInterval) => {
      const flags = [
        ...goldenFlags,
        ...longPushTimeouts,
        target,
        `-metastore.index.cleanup-interval=${cleanupInterval}`,
      ];
      return ServerProcess.start({ dir: folder.path, ports: { http, rpc }, flags });
    };
    storage = await startStorage("1h");
    const addresses = ["metastore", "query-backend", "distributor"].map(
      (component) => `-${component}.address=${storage.rpcAddress}`,
    );
    frontend = await ServerProcess.start({
      dir: folder.path,
      flags: [...goldenFlags, "-target=query-frontend", ...addresses],
    });
    for (const name of ["tenant", "profiles", "bystander"] as const)
      readable.set(name, await storeAll(name, MARKS[name]));
  }, TIMEOUT_MS);

  afterAll(async () => {
    await frontend?.[Symbol.asyncDispose]();
    await storage?.[Symbol.asyncDispose]();
    folder.remove();
  });

  it.each([
    { scope: "tenant", method: "DeleteTenant", request: {}, kept: [] },
    { scope: "profiles", method: "DeleteProfiles", request: { selector: "{}" }, kept: keptByDeleteProfiles },
  ] as const)(
    "is hidden at once if the dry run of $method says so",
    async ({ scope, method, request, kept }) => {
      const client = new Tenant(frontend.url, scope);
      expect(await client.delete({ ...request, dryRun: true }, method)).toMatchObject(
        effectOfDeleting(scope),
      );
      expect(await readable.get(scope)!()).toEqual(kinds);
      const { deletion } = await client.delete({ ...request, reason: "test" }, method);
      expect(deletion).toMatchObject({ selector: "{}", ...(scope === "tenant" && { wholeTenant: true }) });
      expect(await readable.get(scope)!()).toEqual(kept);
      expect(await readable.get("bystander")!()).toEqual(kinds);
    },
    TIMEOUT_MS,
  );

  it(
    "can be stored again without bringing deleted data back, which then leaves the bucket",
    async () => {
      const later = await storeAll("tenant", MARKS.later);
      // A finding needs past profiles, which the deletion also removes if they arrive later.
      const storedAgain = kinds.filter((kind) => kind !== "findings");
      expect(await later()).toEqual(storedAgain);
      expect(await readable.get("tenant")!()).toEqual([]);

      await storage.kill("SIGTERM");
      storage = await startStorage("1s");
      const bucket = join(folder.path, "bucket");
      const isClean = async () =>
        (await foldersWith(bucket, MARKS.tenant)).length === 0 &&
        (await foldersWith(bucket, MARKS.profiles)).join() === "debug-info,tenants";
      await waitUntil(isClean, {
        timeoutMs: 60_000,
        what: () => `deleted objects are gone\n${storage.logs}`,
      });
      await frontend.waitUntilReady();
      // The restart has emptied the arrivals.
      expect(await later()).toEqual(storedAgain.filter((kind) => kind !== "arrivals"));
      expect(await readable.get("profiles")!()).toEqual(keptByDeleteProfiles);
    },
    TIMEOUT_MS,
  );
});

/**
 * Returns the top-level folders of the objects that contain `mark` in their key or content. Blocks
 * and the metastore's records are left out; `deletion.integration.test.ts` covers the removal of
 * blocks.
 */
async function foldersWith(bucket: string, mark: string): Promise<string[]> {
  const folders = new Set<string>();
  for (const key of await readdir(bucket, { recursive: true }).catch(() => [`retry/${mark}`])) {
    const [folder = ""] = key.split("/");
    if (["segments", "blocks", "metastore"].includes(folder)) continue;
    const content = await readFile(join(bucket, key), "latin1").catch(() => "");
    if (`${key} ${content}`.includes(mark)) folders.add(folder);
  }
  return [...folders].sort();
}
