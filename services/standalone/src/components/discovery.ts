/** Tells the console (the status pages) which processes exist, from `-target` and the addresses. */
import type { Discovery, KnownProcess, Member, ComponentName } from "@hearth/console";
import type { KnownDistributors } from "@hearth/distributor";
import type { ServicePool } from "@hearth/rpc/clients";
import { isScraping } from "@hearth/scraper/config";
import { addressSettings } from "../address-settings.ts";
import type { ProcessContext } from "../process-context.ts";

const NO_ADDRESS = "distributors in other processes were not asked; set -distributor.address";

/** `-target=all` includes a scraper, but it runs only if there is something to scrape. */
export function runsComponent(context: ProcessContext, component: ComponentName): boolean {
  return context.runs(component) && (component !== "scraper" || isScraping(context.settings.scrape));
}

/** Finds this process, which runs a query frontend, and all those that have an address. */
export async function discoverProcesses(context: ProcessContext): Promise<Discovery> {
  const own: KnownProcess = {
    component: "query-frontend",
    address: "in process",
    transport: context.inProcess(),
  };
  const sources = [() => [own]];
  const unaddressed: ComponentName[] = [];
  for (const [component, address] of remoteAddresses(context)) {
    if (address === "") {
      unaddressed.push(component);
      continue;
    }
    const pool = await context.openPool(address);
    sources.push(() => membersOf(pool).map((member) => ({ component, ...member })));
  }
  return { processes: () => sources.flatMap((source) => source()), unaddressed };
}

/** Finds this process's distributor and those at `-distributor.address`. */
export async function discoverDistributors(context: ProcessContext): Promise<() => KnownDistributors> {
  const address = context.settings.addresses.distributor;
  const own = context.runs("distributor") ? [{ address: "in process", transport: context.inProcess() }] : [];
  if (address === "") {
    const isOnlyDistributor =
      context.runs("distributor") && context.runs("metastore") && !context.metastoreHasPeers;
    return () => ({ members: own, problem: isOnlyDistributor ? undefined : NO_ADDRESS });
  }
  const pool = await context.openPool(address);
  return () => ({
    members: [...own, ...membersOf(pool)],
    problem: pool.members.length > 0 ? undefined : "no distributor was found; check -distributor.address",
  });
}

/**
 * Finds this process's metastore node and its peers. If the process runs no metastore, it finds the
 * nodes at `-metastore.address`.
 */
export async function discoverMetastores(context: ProcessContext): Promise<() => readonly Member[]> {
  if (context.runs("metastore") && !context.metastoreGroup) {
    const own = { address: "in this process", transport: context.inProcess() };
    return () => [own];
  }
  const nodes = context.metastoreGroup ?? (await context.openPool(context.settings.addresses.metastore));
  return () => membersOf(nodes);
}

/** Finds the query backends at `-query-backend.address`. */
export async function discoverBackends(context: ProcessContext): Promise<() => readonly Member[]> {
  const pool = await context.openPool(context.settings.addresses.queryBackend);
  return () => membersOf(pool);
}

/**
 * Finds this process's scraper and those at `-scraper.address`. It returns undefined if there
 * should be none.
 */
export async function discoverScrapers(
  context: ProcessContext,
): Promise<(() => readonly Member[]) | undefined> {
  const { addresses } = context.settings;
  const hasOwn = runsComponent(context, "scraper");
  if (!hasOwn && addresses.scraper === "") return undefined;
  const pool = addresses.scraper === "" ? undefined : await context.openPool(addresses.scraper);
  // Connect lazily: the scraper starts after the console, and an in-process transport reaches only
  // the services that were registered before it was created.
  let own: Member | undefined;
  return () => [
    ...(hasOwn ? [(own ??= { address: "in process", transport: context.inProcess() })] : []),
    ...(pool ? membersOf(pool) : []),
  ];
}

function membersOf({ members }: Pick<ServicePool, "members">): Member[] {
  return members.map((member) => ({ address: member.address.id, transport: member }));
}

/**
 * Returns the address of each component that runs in other processes. The address is "" if it has
 * not been configured.
 */
function remoteAddresses(context: ProcessContext): Map<ComponentName, string> {
  const { scraper, distributor, segmentWriter, metastore, queryBackend } = context.settings.addresses;
  const addresses = new Map<ComponentName, string>();
  // Many installations have no scrapers, so we don't ask for their address.
  if (scraper !== "") addresses.set("scraper", scraper);
  if (distributor !== "" || !context.runs("distributor") || context.metastoreHasPeers)
    addresses.set("distributor", distributor);
  // A query frontend works without the segment writers' address, so the operator may never have set
  // it. We therefore trust the default address only if this process also runs a distributor.
  const isGuess =
    segmentWriter === addressSettings.fields.segmentWriter.default && !context.runs("distributor");
  if (!context.runs("segment-writer")) addresses.set("segment-writer", isGuess ? "" : segmentWriter);
  if (!context.runs("metastore")) addresses.set("metastore", metastore);
  if (!context.runs("query-backend")) addresses.set("query-backend", queryBackend);
  return addresses;
}
