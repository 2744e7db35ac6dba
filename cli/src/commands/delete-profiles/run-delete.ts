import { toJson, type JsonObject } from "@bufbuild/protobuf";
import { UnavailableError } from "@hearth/errors";
import {
  DeleteProfilesResponseSchema,
  DeletionSchema,
  ProfileDeletionService,
  type Deletion,
  type Reach,
} from "@hearth/proto/hearth/deletion/v1";
import type { Clock, Random } from "@hearth/runtime";
import type { LogSink } from "@hearth/telemetry";
import type { ServerApi } from "../../client/server-api.ts";
import type { DeleteTask } from "./delete-arguments.ts";

export interface RunDeleteDeps {
  readonly api: Pick<ServerApi, "call">;
  readonly clock: Pick<Clock, "sleep">;
  readonly random: Pick<Random, "fill">;
  readonly out: Pick<LogSink, "write">;
}

const { deleteProfiles, listDeletions, getDeletion } = ProfileDeletionService.method;
const POLL_MS = 2_000;
/** Limit on consecutive failed polls. They take 5 minutes, which outlasts a server restart. */
const MAX_FAILED_POLLS = 150;

/**
 * Requests a deletion or lists earlier deletions, depending on `task`.
 *
 * @returns whether the task is done, and the JSON form of the server's last responses.
 * @throws {DomainError} if the server rejects the request or cannot be reached.
 */
export async function runDelete(
  task: DeleteTask,
  deps: RunDeleteDeps,
  signal: AbortSignal,
): Promise<JsonObject & { isDone: boolean }> {
  const { api, out } = deps;
  if (task.type === "list") {
    const { deletions } = await api.call(listDeletions, {}, signal);
    for (const deletion of deletions) out.write(`${deletionLine(deletion)}\n`);
    return { isDone: true, deletions: deletions.map((each) => toJson(DeletionSchema, each)) };
  }
  const requestId = new Uint8Array(16);
  // oxlint-disable-next-line unicorn/no-array-fill-with-reference-type -- not an array
  deps.random.fill(requestId);
  const { selector, reason, requestedBy, isDryRun: dryRun } = task;
  const times = { start: BigInt(task.startMs), end: BigInt(task.endMs) };
  const response = await api.call(
    deleteProfiles,
    { selector, ...times, reason, requestedBy, dryRun, requestId },
    signal,
  );
  if (response.reach) out.write(`${reachLine(response.reach, dryRun)}\n`);
  if (response.deletes.length > 0) {
    out.write(`${dryRun ? "would delete" : "deletes"} the matching: ${response.deletes.join("; ")}\n`);
    out.write(`${dryRun ? "would keep" : "keeps"}: ${response.keeps.join("; ")}\n`);
  }
  const { deletion } = response;
  const json = toJson(DeleteProfilesResponseSchema, response) as JsonObject;
  if (!deletion) return { ...json, isDone: dryRun };
  out.write(`${deletionLine(deletion)}\n`);
  const last = task.waits ? await waitForDeletion(deletion.number, deps, signal) : deletion;
  return { ...json, deletion: toJson(DeletionSchema, last ?? deletion), isDone: last !== undefined };
}

/** Returns the finished deletion, or undefined if we did not see it finish. */
async function waitForDeletion(
  number: bigint,
  deps: RunDeleteDeps,
  signal: AbortSignal,
): Promise<Deletion | undefined> {
  const { api, clock, out } = deps;
  let last = "";
  for (let failedPolls = 0; ;) {
    try {
      await clock.sleep(POLL_MS, signal);
      const { deletion } = await api.call(getDeletion, { number }, signal);
      failedPolls = 0;
      const line = deletion ? progressLine(deletion) : "the server no longer knows this deletion";
      if (line !== last) out.write(`${line}\n`);
      last = line;
      if (!deletion || deletion.state === "done" || deletion.state === "ended") return deletion;
    } catch (error) {
      if (signal.aborted) {
        out.write("stopped waiting; the deletion continues\n");
        return undefined;
      }
      if (!(error instanceof UnavailableError) || ++failedPolls >= MAX_FAILED_POLLS) throw error;
    }
  }
}

/** Formats a summary of how much data a deletion affects (or would affect, in a dry run). */
export function reachLine(
  { wholeBlocks, partialBlocks, profiles, sizeBytes }: Reach,
  isDryRun: boolean,
): string {
  const verb = isDryRun ? "would affect" : "affects";
  return `${verb} ${wholeBlocks} whole blocks and parts of ${partialBlocks}: at most ${profiles} profiles, ${sizeBytes} bytes`;
}

/** Describes the progress of a deletion. */
export function progressLine({ state, touchedBlocks, quarantinedBlocks, pendingObjects }: Deletion): string {
  switch (state) {
    case "rewriting": {
      const quarantined = quarantinedBlocks > 0n ? `, ${quarantinedBlocks} of them quarantined` : "";
      return `rewriting: ${touchedBlocks} blocks left${quarantined}`;
    }
    case "removing":
      return `removing: ${pendingObjects} objects left`;
    default:
      return state;
  }
}

/** Formats a one-line summary of a deletion, as printed by `--list`. */
export function deletionLine(deletion: Deletion): string {
  const { number, selector, start, end, requested, requestedBy, reason } = deletion;
  const range = `${timeText(start)}..${timeText(end)}`;
  const who = requestedBy === "" ? "" : ` by ${requestedBy}`;
  return `${number} ${deletion.wholeTenant ? "whole tenant" : selector} ${range} requested ${timeText(requested)}${who}: ${reason} [${progressLine(deletion)}]`;
}

function timeText(ms: bigint): string {
  return ms === 0n ? "0" : new Date(Number(ms)).toISOString();
}
