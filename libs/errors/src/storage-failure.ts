import { DomainError } from "./domain-error.ts";
import { rejection, type Rejection, type RejectionFacts } from "./rejection.ts";

type StorageFailure = DomainError & {
  readonly rejection: Rejection & { readonly dependency: "object_storage" };
};

/**
 * Describes a failure that the bucket caused, for an `UnavailableError`. An error loses its class
 * when it passes between threads or processes, but its `rejection`, which is plain data, survives.
 */
export function storageFailure(facts: Pick<RejectionFacts, "problem" | "setting" | "remedy">): Rejection {
  return rejection({ ...facts, reason: "unavailable", dependency: "object_storage" });
}

/**
 * Returns whether the bucket is the cause of an error. Pass such an error on as it is, because
 * wrapping it would blame the service that merely reported it.
 */
export function isStorageFailure(error: unknown): error is StorageFailure {
  return error instanceof DomainError && error.rejection?.dependency === "object_storage";
}
