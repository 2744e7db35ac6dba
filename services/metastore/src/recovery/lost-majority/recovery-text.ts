import { commandLine } from "@hearth/config";
import { assertNever } from "@hearth/errors";
import { membersOf, type Membership } from "@hearth/raft";
import { type HardState, nodeName } from "@hearth/raft-node";
import type { Survivor } from "./plan-survivor.ts";
import type { RecoveryOutcome, RecoveryStep } from "./recover-node.ts";
import { asideName } from "./swap.ts";

/**
 * Returns the progress message that the operator sees for a recovery step. The message ends with a
 * newline.
 */

export function stepText(step: RecoveryStep): string {
  switch (step.type) {
    case "applying":
      return `reading the log: ${step.appliedCount} of ${step.totalCount} entries\n`;
    case "writing":
      return "writing the state at the end of the log\n";
    case "checking":
      return "reading it back\n";
    case "swapping":
      return "replacing the old state\n";
    default:
      return assertNever(step);
  }
}

export function outcomeText(outcome: RecoveryOutcome): string {
  switch (outcome.type) {
    case "planned":
      return plannedText(outcome.survivor);
    case "unfinished":
      return [
        `A recovery of ${nodeName(outcome.recovered.identity)} to epoch ${outcome.recovered.identity.recoveryEpoch} was interrupted. The node cannot start until it is finished.`,
        "Nothing was changed. To finish it, run this again with --accept-data-loss.",
        "",
      ].join("\n");
    case "recovered":
      return recoveredText(outcome.recovered, outcome.survivor);
    default:
      return assertNever(outcome);
  }
}

function plannedText(survivor: Survivor): string {
  const { identity, end } = survivor;
  return [
    ...factsOf(survivor),
    `With --accept-data-loss, ${identity.nodeId} becomes the only voter, in epoch ${identity.recoveryEpoch + 1},`,
    `with all log entries up to ${end.index}. Entries that only other nodes have are lost. Of several survivors,`,
    "choose the one with the highest last term, then the highest last index.",
    `Folders to empty afterwards: ${survivor.toWipe.join(", ")}`,
    "Nothing was changed, because --accept-data-loss was not given.",
    "",
  ].join("\n");
}

function factsOf({ identity, term, snapshotIndex, end, membership }: Survivor): string[] {
  return [
    `survivor        ${identity.nodeId}`,
    `cluster         ${identity.clusterId}`,
    `epoch           ${identity.recoveryEpoch}`,
    `members         ${membersOf(membership)
      .map((node) => `${node} (${rolesOf(node, membership)})`)
      .join(", ")}`,
    `last index      ${end.index}`,
    `last term       ${end.term} (latest seen: ${term})`,
    `snapshot        ${snapshotIndex}, followed by ${end.index - snapshotIndex} log entries`,
  ];
}

function rolesOf(node: string, { voters, outgoing, learners }: Membership): string {
  const roles = [
    ...(voters.includes(node) ? ["voter"] : []),
    ...(outgoing.includes(node) ? ["leaving voter"] : []),
    ...(learners.includes(node) ? ["learner"] : []),
  ];
  return roles.join(", ");
}

function recoveredText({ identity, term, witness }: HardState, survivor: Survivor | undefined): string {
  const { recoveryEpoch: epoch } = identity;
  const others = survivor ? survivor.toWipe.join(", ") : "all other nodes";
  const aside = ["hard-state", "log", "snapshots"].map((name) => asideName(name, epoch));
  return [
    `${nodeName(identity)} is recovered: the only voter, epoch ${epoch}, last index ${witness.index}, term ${term}.`,
    `The old state was kept as ${aside.join(", ")}.`,
    "What to do next:",
    "1. Start this node. It becomes the leader at once.",
    `2. Empty the folders of ${others}.`,
    `   Start them with ${nodeName(identity)} in their -metastore.raft.bootstrap-peers. They join automatically.`,
    `3. Beside this node, run '${commandLine("rebuild-index", "-after-restore")}' to catch up with the bucket.`,
    "4. When everything works, delete the old state.",
    "",
  ].join("\n");
}
