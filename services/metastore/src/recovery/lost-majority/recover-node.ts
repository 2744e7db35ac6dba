import {
  type KvStore,
  type Directory,
  HardStateFile,
  RECOVERING_HARD_STATE_FILE,
  type HardState,
  closeExamined,
  examineStorage,
  type ExaminedStorage,
  isSameIdentity,
  type StateMachine,
  SnapshotStore,
} from "@hearth/raft-node";
import { assertNever, FailedPreconditionError, invariant } from "@hearth/errors";
import { SNAPSHOTS_FOLDER } from "../../node-files.ts";
import { buildState, type BuildDeps, type BuildSettings } from "./build-state.ts";
import { followLog } from "./follow-log.ts";
import { planSurvivor, refusedText, type Recovery, type Survivor } from "./plan-survivor.ts";
import { beginSwap, finishSwap, listFolders, namesInTheWay } from "./swap.ts";

export interface RecoverNodeDeps extends Omit<BuildDeps, "onStep"> {
  readonly openKv: () => Promise<KvStore>;
  readonly onStep: (step: RecoveryStep) => void;
}

/** Progress of a recovery. */
export type RecoveryStep =
  /**
   * The log entries that follow the snapshot are being applied. This step is reported at most once
   * a second.
   */
  | { readonly type: "applying"; readonly appliedCount: number; readonly totalCount: number }
  | { readonly type: "writing" | "checking" | "swapping" };

export interface RecoverNodeSettings extends BuildSettings {
  /**
   * Confirms that the recovery should go ahead. If false, the recovery is a dry run and changes
   * nothing.
   */
  readonly acceptDataLoss: boolean;
}

export type RecoveryOutcome =
  /** The result of a dry run. It describes what the recovery would do. */
  | { readonly type: "planned"; readonly survivor: Survivor }
  /**
   * The result of a dry run that found an unfinished recovery. That recovery was interrupted after
   * the point of no return, so it has to be completed.
   */
  | { readonly type: "unfinished"; readonly recovered: HardState }
  | { readonly type: "recovered"; readonly recovered: HardState; readonly survivor: Survivor | undefined };

/**
 * Makes this node the only voter in its cluster, continuing from the end of its log (see
 * `plan-survivor.ts`). The node's files must pass the normal startup checks. If recovery is
 * interrupted, the node either keeps its old state or refuses to start until recovery is run again.
 *
 * @throws {FailedPreconditionError} if recovery is impossible, in which case nothing is changed.
 * @throws {KvLockedError} if a server is using the files.
 * @throws {DataLossError} if the new files do not read back correctly.
 * @throws if a disk operation fails or `signal` aborts.
 */
export async function recoverNode(
  deps: RecoverNodeDeps,
  settings: RecoverNodeSettings,
  signal: AbortSignal,
): Promise<RecoveryOutcome> {
  const unfinished = await readUnfinished(deps.folders.raft);
  if (unfinished) {
    if (!settings.acceptDataLoss) return { type: "unfinished", recovered: unfinished };
    await finish(deps, unfinished);
    return { type: "recovered", recovered: unfinished, survivor: undefined };
  }
  const plan = await prepare(deps, settings, signal);
  const { survivor, hardState: recovered } = plan;
  if (!settings.acceptDataLoss) return { type: "planned", survivor };
  await finish(deps, recovered);
  return { type: "recovered", recovered, survivor };
}

async function readUnfinished(directory: Directory): Promise<HardState | undefined> {
  const found = await HardStateFile.open(directory, RECOVERING_HARD_STATE_FILE);
  switch (found.type) {
    case "absent":
      return undefined;
    case "damaged":
      throw new FailedPreconditionError(
        `an interrupted recovery left a damaged file: file=${RECOVERING_HARD_STATE_FILE}`,
      );
    case "valid":
      await found.value.file[Symbol.asyncDispose]();
      return found.value.state;
    default:
      return assertNever(found);
  }
}

/**
 * Examines the surviving node's files and plans the recovery. If `acceptDataLoss` is set, also
 * builds the new state and begins swapping it in. We keep the log open throughout, because its lock
 * prevents a server from starting.
 */
async function prepare(
  deps: RecoverNodeDeps,
  settings: RecoverNodeSettings,
  signal: AbortSignal,
): Promise<Recovery> {
  const { folders, openSnapshots, openKv, clock } = deps;
  const stateMachine = deps.newStateMachine();
  const snapshots = new SnapshotStore({ directory: await openSnapshots(SNAPSHOTS_FOLDER), clock });
  const examined = await examineStorage(
    { directory: folders.raft, openKv, snapshots },
    settings.cluster,
    stateMachine,
  );
  if (examined.type === "unreadable") {
    throw new FailedPreconditionError("a normal start would refuse these files too: reason=UNREADABLE", {
      cause: examined.cause,
    });
  }
  try {
    const plan = await planFrom(examined, stateMachine, deps, settings, signal);
    if (settings.acceptDataLoss) {
      await buildState(plan, stateMachine, deps, settings, signal);
      await beginSwap(folders);
    }
    return plan;
  } finally {
    await closeExamined(examined);
  }
}

async function planFrom(
  { plan, log, hardState, identity, snapshot, ...examined }: ExaminedStorage,
  stateMachine: StateMachine<unknown>,
  { folders, clock, onStep }: RecoverNodeDeps,
  { cluster }: RecoverNodeSettings,
  signal: AbortSignal,
): Promise<Recovery> {
  if (plan.type !== "start") throw new FailedPreconditionError(refusedText(plan, identity));
  invariant(hardState.type === "valid", "a node without hard state cannot be recovered");
  const onApplied = (progress: { appliedCount: number; totalCount: number }): void =>
    onStep({ type: "applying", ...progress });
  const named = await followLog(
    { log, stateMachine, clock, onApplied },
    { from: snapshot, end: plan.end },
    signal,
  );
  const survivorPlan = planSurvivor({
    cluster,
    hardState: hardState.value,
    snapshotIndex: snapshot.index,
    end: plan.end,
    membership: named ?? examined.membership,
    isMembershipOfSettings: named === undefined && examined.isMembershipOfSettings,
    inTheWay: namesInTheWay(await listFolders(folders), identity.recoveryEpoch + 1),
  });
  if (survivorPlan.type === "refuse") throw new FailedPreconditionError(survivorPlan.reason);
  return survivorPlan;
}

async function finish(
  { folders, openSnapshots, clock, onStep }: RecoverNodeDeps,
  { identity, witness }: HardState,
): Promise<void> {
  onStep({ type: "swapping" });
  await finishSwap(folders, identity.recoveryEpoch, async () => {
    const snapshots = new SnapshotStore({ directory: await openSnapshots(SNAPSHOTS_FOLDER), clock });
    await expectSnapshot(snapshots, { identity, witness });
  });
}

/**
 * Checks that the recovered snapshot is in place. It will be missing if the operator resumed an
 * interrupted recovery with a different snapshot directory.
 */
async function expectSnapshot(
  snapshots: SnapshotStore,
  { identity, witness }: Pick<HardState, "identity" | "witness">,
): Promise<void> {
  const problem = `the new snapshot is missing: use the same -metastore.raft.snapshots-dir as in the interrupted recovery: index=${witness.index}`;
  let header;
  try {
    header = await snapshots.read(witness.index, () => {});
  } catch (error) {
    throw new FailedPreconditionError(problem, { cause: error });
  }
  const isNew = isSameIdentity(header.identity, identity) && header.position.chain === witness.chain;
  if (!isNew) throw new FailedPreconditionError(problem);
}
