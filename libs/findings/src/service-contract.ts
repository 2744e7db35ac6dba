/*
 * The interfaces between two services that run in one process. The findings service decides which
 * checks for regressions run when, and stores their results. The query frontend receives the
 * requests, reads the profiles and computes. It passes each request to `FindingsHandlers`, together
 * with the `FindingQueries` that read on behalf of that request.
 */
import type { Encoding } from "@hearth/runtime";

import type { DueCheck, FinishedComparison, Scan, ServiceAndType } from "./checks/check.ts";
import type { EncodedRecord } from "./checks/encode-record.ts";
import type { ScanIntervals } from "./checks/scans.ts";
import type { Acceptance } from "./regressions/finding.ts";

/** Implements the methods of `hearth.v1.AnalysisService` that have these names. */
export interface FindingsHandlers {
  /** Returns the encoded response. */
  listChanges(
    request: ChangesRequest,
    format: Encoding,
    call: FindingsCall,
  ): Promise<Uint8Array<ArrayBuffer>>;
  listFindings(call: FindingsCall): Promise<StoredRegression[]>;
  refreshFindings(request: RefreshRequest, call: FindingsCall): Promise<CheckCounts>;
  acceptRelease(request: ReleaseKey & { readonly note: string }, call: FindingsCall): Promise<Acceptance>;
  /** Returns whether the release had been accepted. */
  undoAcceptance(release: ReleaseKey, call: FindingsCall): Promise<boolean>;
  listAcceptances(call: FindingsCall): Promise<readonly Acceptance[]>;
}

export interface FindingsCall {
  /** Sorted and without duplicates. There is at least one. */
  readonly tenants: readonly string[];
  /** The name of the calling user or token. It is empty without authentication. */
  readonly callerName: string;
  readonly signal: AbortSignal;
  /** Collects the warnings that the response carries. */
  readonly warnings: { add(text: string): void };
  readonly queries: FindingQueries;
}

export interface FindingQueries {
  /** Returns the prefixes of names with which the tenants identify their own code. */
  fetchOwnCodePrefixes(): Promise<string[]>;
  /** @throws {InvalidArgumentError} if the request is malformed, or exceeds a limit. */
  planChanges(request: ChangesRequest): ChangesQuery;
  /** Reads and evaluates the samples of a check. It may outlive the request. */
  runCheck(due: DueCheck, prefixes: readonly string[], signal: AbortSignal): Promise<CheckOutcome>;
}

/** Reads the totals of the profiles that a request selects, but none of their samples. */
export interface ChangesQuery {
  /** In Unix milliseconds, including the end. Undefined if there is nothing to read. */
  readonly range: { readonly startMs: number; readonly endMs: number } | undefined;
  /** The matchers that narrow down a service's series, such as `region="eu"`. */
  readonly matchers: readonly string[];
  /** Restricts the query to one service, which is then evaluated without the other services. */
  forService(serviceName: string): ChangesQuery;
  /** @param format - the encoding of a `ListChanges` response, if one is needed. */
  fetchTotals(format?: Encoding): Promise<ServiceTotals>;
  /**
   * Returns the time of each service's last profile. It leaves out a service whose eBPF profiles of
   * the last `recentMs` only repeat the profiles of another service.
   */
  fetchLastSeen(recentMs: number): Promise<Map<string, number>>;
  /** Returns a hash of the versions that each service, or each named one, ran in `recentMs`. */
  fetchVersions(recentMs: number, serviceNames?: readonly string[]): Promise<Map<string, string>>;
}

export interface ServiceTotals {
  readonly isEmpty: boolean;
  /** Finds the changes in the totals, joins them with known results, and lists the due checks. */
  detectChanges(known: KnownResults, scans: ScanIntervals): Promise<DetectionResult>;
}

export interface KnownResults {
  /** An outdated record is a regression whose frames would now have other names. */
  readonly records: readonly (StoredRecord & { readonly isOutdated: boolean })[];
  readonly acceptances: readonly Acceptance[];
  /** A hash of the current prefixes of own code. */
  readonly ownCode: string;
}

export interface DetectionResult {
  /** The encoded response of `ListChanges`. It is empty unless a format was given. */
  readonly response: Uint8Array<ArrayBuffer>;
  /** The most urgent of the checks that are due, and the number of all of them. */
  readonly due: readonly DueCheck[];
  readonly dueCount: number;
  readonly serviceCount: number;
  /** The time of the latest release of any reported service, or 0. */
  readonly latestReleaseMs: number;
  /** Whether any reported service has a regression that still lasts. */
  readonly hasRegression: boolean;
  /** The records that replace the stored ones. There are none if a format was given. */
  readonly regressions: readonly (ServiceAndType & { readonly records: readonly EncodedRecord[] })[];
}

export interface CheckOutcome {
  readonly result: Scan | FinishedComparison;
  /**
   * Maps a binary's `tenant/build ID` to the ID of the symbol index, built from a debug file, that
   * supplied the names of its frames.
   */
  readonly usedIndexes: ReadonlyMap<string, string>;
  /** Set if some profiles could not be read. */
  readonly warning: string | undefined;
}

/** A stored check or regression of a service, as JSON. */
export interface StoredRecord extends ServiceAndType {
  readonly json: string;
}

export interface StoredRegression extends StoredRecord {
  /** The releases of its service whose cost users have accepted. */
  readonly acceptances: readonly Acceptance[];
}

/** See `hearth.v1.ListChangesRequest`. */
export interface ChangesRequest {
  readonly profileTypeId?: string;
  readonly labelSelector?: string;
  readonly serviceName?: string;
  readonly start?: bigint;
  readonly end?: bigint;
  readonly maxServices?: number;
  readonly includePoints?: boolean;
  readonly skipChecks?: boolean;
  readonly skipLevels?: boolean;
  /** Without a profile type, whether a heap is listed even if it has no regression. */
  readonly listsHeaps?: boolean;
}

/** See `hearth.v1.RefreshFindingsRequest`. */
export interface RefreshRequest {
  readonly profileTypeIds: readonly string[];
  readonly maxAgeMs: number;
}

export type CheckCounts = Readonly<Record<"completedChecks" | "pendingChecks" | "failedChecks", number>>;

export type ReleaseKey = Pick<Acceptance, "serviceName" | "version">;
