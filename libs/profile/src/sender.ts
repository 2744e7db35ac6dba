/*
 * A sender is a series as it arrived, before relabeling and sample labels changed it. Rows store it
 * as a number of 32 bits that is never 0. The lowest bit is 1 if the sender is known to be a single
 * process, and the others are a hash. If two senders of a service get the same number, they only
 * count as processes that share their labels.
 */
import { fingerprint, type Label, labelValue, SESSION_LABEL } from "@hearth/labels";

/** @param labels - in an order that doesn't depend on the upload, such as by name. */
export function senderOf(labels: readonly Label[]): number {
  // An SDK that sends a session ID draws a new one in each process.
  return senderOfHash(fingerprint(labels)) + Number(labelValue(labels, SESSION_LABEL) !== "");
}

/** Returns the number of a sender that may be several processes, given any hash of its labels. */
export function senderOfHash(hash: bigint): number {
  return 2 * Number(BigInt.asUintN(31, hash)) || 2;
}

export function isOneProcess(sender: number): boolean {
  return sender % 2 === 1;
}
