import type { Sender } from "@hearth/labels/senders";
import type { ParsedCallTree } from "./parsed-call-tree.ts";

/** A profile that was read from a file. One file may contain several. */
export interface ParsedProfile {
  readonly kind: ProfileKind;
  /** Labels that apply to all samples. */
  readonly labels: LabelSet;
  /** The start time, if the file records wall-clock time. */
  readonly startUnixNanos?: bigint;
  /** The length of the recording. It is 0 or absent if the file does not state it. */
  readonly durationNanos?: number;
  /** The time at which the last profile of the file ends, if the file records wall-clock time. */
  readonly fileEndUnixNanos?: bigint;
  /** The tool that wrote the file, if we recognize it. */
  readonly sender?: Sender | undefined;
  /**
   * A precise reading of the profiler's clock, if the file has one. It tells apart the recordings
   * of two processes with equal samples, so that the second is not taken for a retry.
   */
  readonly clockReading?: string | undefined;
  /** The stacks that the samples refer to. Several profiles may share one tree. */
  readonly tree: ParsedCallTree;
  /** The label sets that the samples refer to. Entry 0 is empty. Omitted if there are no others. */
  readonly labelSets?: readonly LabelSet[];
  readonly samples: Samples;
}

/** Describes the quantity that a profile measures. */
export interface ProfileKind {
  /** The profile's `__name__` label, such as `process_cpu`. */
  readonly name: string;
  readonly sampleTypes: readonly SampleType[];
  readonly periodType?: ValueType;
  /** The sampling interval, in the unit of `periodType`. */
  readonly period?: number;
  /** Says what we assumed because neither file nor sender states it, and how to change that. */
  readonly assumption?: string;
  /** Whether the values count as CPU time only because nothing says otherwise. */
  readonly isGuessedCpu?: boolean;
  /** Whether the values are counts that must be multiplied by the profile's own period. */
  readonly isScaledByPeriod?: boolean;
}

/** Values without a type. Folded stacks have none of these fields, and speedscope has all. */
export interface OpenValues {
  /** Hearth's own exports name their sample type, though these formats have no field for it. */
  readonly type?: string;
  /** `bytes`, a unit of time such as `seconds`, or `none`. */
  readonly unit?: string;
  readonly title?: string;
  /** The units of all profiles in the file. */
  readonly allUnits?: readonly string[];
}

export interface ValueType {
  readonly type: string;
  readonly unit: string;
}

export interface SampleType extends ValueType {
  /** Multiply a sample's value by this factor to convert it to `unit`. Defaults to 1. */
  readonly scale?: number;
  /** Whether the values are totals since the program started, which must not be added up. */
  readonly isTotal?: boolean;
}

export type LabelSet = readonly { readonly name: string; readonly value: string }[];

/** Samples in columns. No two samples have the same stack, label set and time. */
export interface Samples {
  readonly count: number;
  /** Each sample's node in the call tree. */
  readonly stack: Uint32Array;
  readonly labelSet: Uint32Array;
  /** Each sample's approximate time since the start of the profile, or 0 if unknown. */
  readonly offsetMs: Uint32Array;
  /** One column per sample type. Values are in the file's own unit, and may be fractional. */
  readonly values: readonly Float64Array[];
}

/** Options that all parsers accept. */
export interface ParseOptions {
  /** The sampling rate stated by the sender. If it is 0, samples are counts rather than time. */
  readonly sampleRateHz?: number | undefined;
  /** Throws if the sender has stated a rate that is unreadable. Call it before assuming one. */
  readonly checkRate?: (() => void) | undefined;
  /** Whether the file is only being viewed, so that advice about uploads would not help. */
  readonly isViewed?: boolean | undefined;
  /** Whether perf stacks keep their offsets (`main+0x30`) and start with the command's name. */
  readonly keepsRawFrames?: boolean | undefined;
  /** Called for each defect that does not prevent reading the rest of the file. */
  readonly warn?: Warn | undefined;
}

/** Reports a defect. `loss` means that a part of the file was lost, as opposed to a few frames. */
export type Warn = (message: string, kind?: "loss") => void;
