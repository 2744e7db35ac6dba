import { chooseFormat, withFormatHint, type FormatHints } from "./detect/choose-format.ts";
import type { FileFormat, RecordingFormat } from "./formats.ts";
import { checkGuessedCpu } from "./meaning/decide-meaning.ts";
import type { Statement } from "./meaning/evidence.ts";
import { parseSampleRate, statedRateHz } from "./meaning/parameters.ts";
import { FormatError } from "./parsed/format-error.ts";
import type { LabelSet, ParsedProfile, ProfileKind } from "./parsed/parsed-profile.ts";
import { splitByTime } from "./parsed/samples-builder.ts";
import { withoutMarkers } from "./parsed/sender-frames.ts";
import { toPprof } from "./parsed/to-pprof.ts";
import { parseRecording, type RecordingOptions } from "./parsers/parsers.ts";

const DEFAULT_PART_BYTES = 16 * 2 ** 20;

export interface ReadOptions
  extends FormatHints, Pick<RecordingOptions, "fillLabelsUpTo" | "keepsSampledWaits"> {
  /**
   * The sender's description of an upload. Without this, the values of formats that state no
   * unit stay plain counts. With it, they are CPU samples at 100 Hz unless it says otherwise.
   */
  readonly upload?: UploadInfo;
  /**
   * Whether to read `perf script` as Pyroscope's ad hoc API does: only the sample counts, with
   * stacks that start with the command's name and keep their offsets (`main+0x30`).
   */
  readonly keepsRawPerfStacks?: boolean;
  /** A converted profile is split into parts of at most this size. The default is 16 MiB. */
  readonly maxPartBytes?: number;
  /** A converted profile is split by time into parts with at most this many samples. */
  readonly maxPartSamples?: number;
}

export interface UploadInfo {
  readonly statement: Statement;
  /**
   * Returns the `labels` form part that Pyroscope's Java agent uploads, decompressed. Not called
   * for pprof.
   */
  readonly agentLabels?: () => Uint8Array | undefined;
  /** Sets the time of each converted profile. It is called in the order of the file. */
  readonly retime?: (profile: ParsedProfile) => ParsedProfile;
}

export interface ProfileFile {
  readonly format: FileFormat;
  /**
   * The file's profiles. They are parsed while you iterate, so you can iterate only once. A tree
   * format stores a shared frame once, but pprof repeats it in every stack, so a small file can
   * yield enormous amounts. The caller must limit how much it takes.
   */
  readonly parts: Iterable<ProfilePart>;
}

/** One profile of a file, or a part of a large one. */
export interface ProfilePart {
  /** Uncompressed pprof, which `openPprof` and `normalizePprof` have yet to check. */
  readonly pprof: Uint8Array;
  /** The kind of profile, such as `mutex`. It is empty for a pprof file, which states none. */
  readonly kind: string;
  /** The name of a pprof file, which may tell what it measures. */
  readonly fileName?: string | undefined;
  readonly labels?: LabelSet;
  readonly clockReading?: ParsedProfile["clockReading"];
  readonly assumption?: ProfileKind["assumption"];
}

/**
 * Reads a profile file in any format. Everything that reads users' files calls this.
 *
 * @param content - the file, after decompression.
 * @throws {FormatError} if the format is unclear, or, while iterating, if the file is unreadable.
 */
export function readProfileFile(content: Uint8Array, options: ReadOptions = {}): ProfileFile {
  const format = chooseFormat(content, options);
  const parts =
    format === "pprof"
      ? [{ pprof: content, kind: "", fileName: options.fileName }]
      : convert(format, content, options);
  return { format, parts };
}

function* convert(
  format: RecordingFormat,
  content: Uint8Array,
  options: ReadOptions,
): Generator<ProfilePart> {
  const { upload, maxPartBytes = DEFAULT_PART_BYTES, maxPartSamples = Infinity } = options;
  let guessedNanos = 0;
  try {
    for (const profile of withoutMarkers(parse(format, content, options))) {
      const { kind, labels, clockReading } = profile;
      for (const period of splitByTime(profile, maxPartSamples)) {
        const timed = upload?.retime?.(period) ?? period;
        if (upload && kind.isGuessedCpu)
          checkGuessedCpu((guessedNanos += totalOf(timed)), timed.durationNanos ?? 0);
        for (const pprof of toPprof(timed, maxPartBytes))
          yield { pprof, kind: kind.name, labels, clockReading, assumption: kind.assumption };
      }
    }
  } catch (error) {
    throw error instanceof FormatError ? withFormatHint(error, format, content, options) : error;
  }
}

/** Returns the sum of the last sample type, in its unit. */
function totalOf({ kind, samples }: ParsedProfile): number {
  const values = samples.values.at(-1)!.subarray(0, samples.count);
  return values.reduce((sum, value) => sum + value, 0) * (kind.sampleTypes.at(-1)!.scale ?? 1);
}

function parse(
  format: RecordingFormat,
  content: Uint8Array,
  { upload, keepsRawPerfStacks = false, fillLabelsUpTo, keepsSampledWaits, warn }: ReadOptions,
): Iterable<ParsedProfile> {
  // A sample rate of 0 stops a parser from converting sample counts to time.
  if (format === "perf" && keepsRawPerfStacks)
    return Array.from(
      parseRecording(format, content, { sampleRateHz: 0, keepsRawFrames: true, warn }),
      onlyCounts,
    );
  const statement = upload?.statement ?? { route: "file" };
  return parseRecording(format, content, {
    statement,
    sampleRateHz: parseSampleRate(statement.sampleRate ?? ""),
    checkRate: () => void statedRateHz(statement),
    isViewed: !upload,
    agentLabels: upload?.agentLabels?.(),
    fillLabelsUpTo,
    keepsSampledWaits,
    warn,
  });
}

/** The first sample type of a `perf` profile is the sample count. */
function onlyCounts(profile: ParsedProfile): ParsedProfile {
  return { ...profile, kind: { ...profile.kind, sampleTypes: profile.kind.sampleTypes.slice(0, 1) } };
}
