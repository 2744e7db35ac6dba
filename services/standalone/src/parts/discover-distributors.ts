import type { KnownDistributors } from "@hearth/distributor";
import type { ProcessContext } from "../process-context.ts";

const NO_ADDRESS = "distributors in other processes were not asked; set -distributor.address";

/** Finds this process's distributor and those at `-distributor.address`. */
export async function discoverDistributors(context: ProcessContext): Promise<() => KnownDistributors> {
  const address = context.settings.addresses.distributor;
  const own = context.runs("distributor") ? [{ address: "in process", transport: context.inProcess() }] : [];
  if (address === "") {
    const isAlone = context.runs("distributor") && context.runs("metastore") && !context.metastoreHasPeers;
    return () => ({ members: own, problem: isAlone ? undefined : NO_ADDRESS });
  }
  const pool = await context.openPool(address);
  return () => ({
    members: [...own, ...pool.members.map((member) => ({ address: member.address.id, transport: member }))],
    problem:
      pool.members.length > 0
        ? undefined
        : `no distributor was found at ${address}; check -distributor.address`,
  });
}
