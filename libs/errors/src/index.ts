export { closest } from "./closest.ts";
export { Code } from "./code.ts";
export {
  AlreadyExistsError,
  CanceledError,
  DataLossError,
  DeadlineExceededError,
  DomainError,
  errorWithCode,
  FailedPreconditionError,
  FAILURE_CLASSES,
  type FailureClass,
  InternalError,
  InvalidArgumentError,
  MalformedProfileError,
  NotFoundError,
  NotLeaderError,
  type GroupMember,
  PermissionDeniedError,
  RejectedError,
  RemoteError,
  ResourceExhaustedError,
  RestatedError,
  ThrottledError,
  UnauthenticatedError,
  UnavailableError,
  UnimplementedError,
} from "./domain-error.ts";
export { DiskError, diskErrorOf, withDiskErrors } from "./disk-error.ts";
export { failureClassOf, impliedFailureClass } from "./failure-class.ts";
export { failureText, operatorMessage } from "./failure-text.ts";
export { assertNever, invariant, InvariantError } from "./invariant.ts";
export {
  inContext,
  problemOf,
  rejection,
  REJECTION_REASONS,
  rejectionOf,
  RETRY,
  type Rejection,
  type RejectionFacts,
  type RejectionReason,
} from "./rejection.ts";
export { isRetryable, RETRY_AFTER_MS } from "./retryable.ts";
export { shorten } from "./shorten.ts";
export { isStorageFailure, storageFailure } from "./storage-failure.ts";
export { MemoryLimitError } from "./memory-limit-error.ts";
export { StalledError } from "./stalled-error.ts";
export { isInRange, UnsupportedVersionError, type VersionRange } from "./unsupported-version.ts";
