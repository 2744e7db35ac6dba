import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { Arena } from "@hearth/columns";
import { DEMANGLER_FILE, ProfileNames } from "@hearth/elf/names";
import { encodeBatches, type PreparedBatch } from "./batch.ts";
import { evaluatorOf, type MeteringTask } from "./metering/usage-groups.ts";
import { ExpansionBudget } from "./pprof/expansion-budget.ts";
import type { PrepareInput } from "./pprof/prepare-input.ts";
import { preparePprof } from "./pprof/prepare-pprof.ts";
import type { PreparedProfile, RejectedProfile } from "./pprof/prepared-profile.ts";
import { relabelingOf, type RelabelConfig } from "./relabeling.ts";

/** A set of profiles from one tenant, prepared together by a worker thread. */
export interface PrepareTask {
  readonly inputs: readonly PrepareInput[];
  readonly relabel: RelabelConfig;
  /**
   * The tenant's quotas and sampling rules (which fraction of profiles to keep), if it has usage
   * groups (configured sets of series).
   */
  readonly metering?: MeteringTask | undefined;
}

/** A prepared profile with one batch (its rows, encoded for a segment writer) per service. */
export interface EncodedProfile extends Omit<PreparedProfile, "services"> {
  readonly batches: readonly PreparedBatch[];
}

export type EncodedOutcome = EncodedProfile | RejectedProfile;

/**
 * Prepares profiles and encodes their batches.
 *
 * @param arena - the thread's scratch memory, reused for each profile. The result holds no
 *   references into it.
 * @returns the outcome of each profile, in order.
 * @throws {InvalidArgumentError} if the prepared profiles exceed their shared {@link
 *   ExpansionBudget}.
 */
export function prepareProfiles(task: PrepareTask, arena: Arena = new Arena()): EncodedOutcome[] {
  return task.inputs.map(profilePreparer(task, arena));
}

/** Returns a function that prepares a task's profiles one at a time. */
export function profilePreparer(
  { relabel, metering }: Omit<PrepareTask, "inputs">,
  arena: Arena,
): (input: PrepareInput) => EncodedOutcome {
  const relabeling = relabelingOf(relabel);
  const evaluate = metering && evaluatorOf(metering);
  // The main thread limits a whole push's growth. This budget stops a task before it fills memory.
  const budget = new ExpansionBudget();
  const demangle = profileNames.demangler();
  return (input) => {
    arena.reset();
    const outcome = preparePprof(input, relabeling, { memory: arena, evaluate, demangle });
    if (outcome.type === "rejected") return outcome;
    const { services, ...profile } = outcome;
    const batches = encodeBatches(services);
    budget.addProfile(profile.counts.decompressedSizeBytes, batches);
    return { ...profile, batches };
  };
}

/** All tasks of a thread share the demangler and the names that it has seen. */
export const profileNames = new ProfileNames(() =>
  readFileSync(createRequire(import.meta.url).resolve(DEMANGLER_FILE)),
);
