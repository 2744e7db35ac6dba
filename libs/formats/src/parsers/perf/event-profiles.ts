import type { ParsedCallTree } from "../../parsed/parsed-call-tree.ts";
import { FormatError, MAX_TABLE_ENTRIES, tooMany } from "../../parsed/format-error.ts";
import type { LabelSet, ParsedProfile, ParseOptions, ProfileKind } from "../../parsed/parsed-profile.ts";
import { MAX_PROFILES, SAMPLE_COUNT, sampledCpuTime } from "../../parsed/profile-kinds.ts";
import { SamplesBuilder } from "../../parsed/samples-builder.ts";
import { isClock, nameEvents } from "./event-names.ts";
import type { SampleHeader } from "./line-syntax.ts";
import { RecordedTime } from "./recorded-time.ts";

/**
 * The maximum number of commands (process names) that get a `comm` label, since each one creates a
 * series. Samples of further commands are kept without the label.
 */
const MAX_COMMANDS = 1000;
const MAX_NAME_LENGTH = 200;
const DEFAULT_RATE_HZ = 100;

interface EventSamples {
  /** The columns are the number of samples and the sum of their periods. */
  readonly samples: SamplesBuilder;
  hasPeriods: boolean;
}

/** Collects samples by perf event, such as `cache-misses`, and gives each a profile type. */
export class EventProfiles {
  readonly #options: ParseOptions;
  readonly #events = new Map<string, EventSamples>();
  /** The index of each command's label set. Set 0 has no labels. */
  readonly #commands = new Map([["", 0]]);
  #hasUnlabeledCommands = false;
  #sampleCount = 0;
  #clockPeriodNanos: number | undefined;
  #firstTime: string | undefined;
  readonly #time = new RecordedTime();

  constructor(options: ParseOptions) {
    this.#options = options;
  }

  /** Looks for the clock's sampling interval in a line written by `perf script --header`. */
  readComment(comment: string): void {
    // Old versions of perf state the frequency only in the `cmdline` comment. That comment precedes
    // the `event` comments, so an interval from an `event` comment overrides it.
    const rateHz = Number(/^# cmdline : .*? -F ?(\d{1,9}) /.exec(comment)?.[1]);
    if (rateHz > 0) this.#clockPeriodNanos = Math.floor(1e9 / rateHz);
    if (!/^# event : name = (?:cpu|task)-clock/.test(comment)) return;
    const value = Number(/sample_freq \} = (\d{1,18})/.exec(comment)?.[1]);
    if (value > 0) this.#clockPeriodNanos = comment.includes(" freq = 1") ? Math.floor(1e9 / value) : value;
  }

  /** Notes the time of a sample. Idle samples have one too, and show how long perf has run. */
  addTime({ time }: SampleHeader): void {
    this.#firstTime ??= time;
    if (time !== undefined) this.#time.add(Number.parseFloat(time));
  }

  add({ event, command, period }: SampleHeader, stack: number): void {
    const entry = this.#entryOf(event.slice(0, MAX_NAME_LENGTH));
    const { samples } = entry;
    const knownCount = samples.count;
    const sample = samples.sample(stack, this.#labelSetOf(command.slice(0, MAX_NAME_LENGTH)));
    if (sample === knownCount && ++this.#sampleCount > MAX_TABLE_ENTRIES) throw tooMany("distinct samples");
    samples.add(sample, 1, 0);
    samples.add(sample, period ?? 1, 1);
    entry.hasPeriods ||= period !== undefined;
  }

  build(tree: ParsedCallTree): ParsedProfile[] {
    const { warn } = this.#options;
    if (this.#hasUnlabeledCommands) warn?.(`perf: only the first ${MAX_COMMANDS} commands got a comm label`);
    if (this.#events.has(""))
      warn?.(
        "perf: samples without an event name are stored as perf_unknown; add event and period to perf script -F",
      );
    const labelSets = [...this.#commands.keys()].map((command) => label("comm", command));
    return Array.from(nameEvents(this.#events.keys()), ([event, name]) => {
      const { samples, hasPeriods } = this.#events.get(event)!;
      const kind = name === "process_cpu" ? this.#clockKind(hasPeriods) : eventKind(name, event, hasPeriods);
      const columns = samples.build();
      const values = columns.values.slice(0, kind.sampleTypes.length);
      return {
        kind,
        labels: label("perf_event", event),
        tree,
        labelSets,
        samples: { ...columns, values },
        durationNanos: this.#time.durationNanos,
        clockReading: this.#firstTime,
      };
    });
  }

  #entryOf(event: string): EventSamples {
    const entry = this.#events.get(event) ?? { samples: new SamplesBuilder(2), hasPeriods: false };
    if (this.#events.set(event, entry).size > MAX_PROFILES)
      throw new FormatError(
        `perf: too many events: limit=${MAX_PROFILES} (not configurable)`,
        "record fewer events",
      );
    return entry;
  }

  #labelSetOf(command: string): number {
    const commands = this.#commands;
    if (!commands.has(command)) {
      if (commands.size > MAX_COMMANDS) this.#hasUnlabeledCommands = true;
      else commands.set(command, commands.size);
    }
    return commands.get(command) ?? 0;
  }

  #clockKind(hasPeriods: boolean): ProfileKind {
    if (hasPeriods) return sampledCpuTime(1);
    if (this.#clockPeriodNanos !== undefined) return sampledCpuTime(this.#clockPeriodNanos);
    const { sampleRateHz, checkRate, warn, isViewed } = this.#options;
    checkRate?.();
    if (sampleRateHz === 0) return { name: "process_cpu", sampleTypes: [SAMPLE_COUNT] };
    if (sampleRateHz === undefined)
      warn?.(
        `perf: samples have no period, so ${DEFAULT_RATE_HZ} Hz was assumed; add period to perf script -F${isViewed ? "" : ", or state the rate of an upload"}`,
      );
    return sampledCpuTime(Math.floor(1e9 / (sampleRateHz ?? DEFAULT_RATE_HZ)));
  }
}

function eventKind(name: string, event: string, hasPeriods: boolean): ProfileKind {
  const periodType = isClock(event)
    ? { type: "cpu", unit: "nanoseconds" }
    : { type: "events", unit: "count" };
  return { name, sampleTypes: hasPeriods ? [SAMPLE_COUNT, periodType] : [SAMPLE_COUNT], periodType };
}

function label(name: string, value: string): LabelSet {
  return value === "" ? [] : [{ name, value: value.toWellFormed() }];
}
