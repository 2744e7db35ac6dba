/*
 * A sender is a series as it arrived, before relabeling and sample labels changed it. Rows store it
 * as a number of 32 bits. The upper 30 are a hash that is never 0, and the lower two are flags. If
 * two senders of a service get the same number, they only count as processes that share their labels.
 *
 * A sum over time belongs to no sender, and keeps only the flag `STAMPS_END`.
 */
import { fingerprint, type Label, labelValue, SESSION_LABEL } from "@hearth/labels";

import type { RowColumns } from "./profile-columns.ts";

/** The sender is known to be a single process. */
const ONE_PROCESS = 1;
/** The timestamps of its rates are their ends, because it states no duration to date them back by. */
export const STAMPS_END = 2;
const HASH_UNIT = 4;

/** @param labels - in an order that doesn't depend on the upload, such as by name. */
export function senderOf(labels: readonly Label[]): number {
  // An SDK that sends a session ID draws a new one in each process.
  return senderOfHash(fingerprint(labels)) + (labelValue(labels, SESSION_LABEL) === "" ? 0 : ONE_PROCESS);
}

/** Returns the number of a sender without flags, given any hash of its labels. */
export function senderOfHash(hash: bigint): number {
  return HASH_UNIT * (Number(BigInt.asUintN(30, hash)) || 1);
}

export function isOneProcess(sender: number): boolean {
  return (sender & ONE_PROCESS) !== 0;
}

export function hasSender({ sender }: RowColumns, row: number): boolean {
  return sender !== undefined && sender[row]! >= HASH_UNIT;
}

export function stampsEnd({ sender }: RowColumns, row: number): boolean {
  return sender !== undefined && (sender[row]! & STAMPS_END) !== 0;
}
