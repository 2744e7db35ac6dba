import { allowance } from "@hearth/runtime/allowance";
import { PairInterner } from "@hearth/symbols";
import { FormatError } from "../../parsed/format-error.ts";
import type { LabelSet } from "../../parsed/parsed-profile.ts";
import type { AgentLabels } from "./agent-labels.ts";
import type { Getter } from "./constant-pools.ts";
import type { Struct } from "./struct.ts";

/** The fields that agents add to events. */
const FIELDS = ["contextId", "spanName", "traceIdHi", "traceIdLo", "spanId"];
/**
 * The maximum number of labels in all label sets of a recording, which bounds their memory. Each
 * set counts as one label more than it contains.
 */
const MAX_LABELS = allowance(2_000_000);

/** Collects the distinct label sets in a recording. */
export class EventLabels {
  readonly sets: LabelSet[] = [[]];
  readonly #agent: AgentLabels;
  /** A trie of field values. Each combination of values ends in a different node. */
  readonly #keys = new PairInterner();
  readonly #setOfKey = new Map<number, number>();
  #labelCount = 0;

  constructor(agent: AgentLabels) {
    this.#agent = agent;
    this.#keys.intern(0, 0);
  }

  /**
   * Returns a function that gives the index in {@link sets} of an event's labels. Returns
   * undefined if the event's type has none of the label fields.
   */
  getter(event: Struct): Getter<number> | undefined {
    const slots = FIELDS.map((name) => event.slot(name));
    const present = slots.filter((slot) => slot < event.fields.length);
    if (present.length === 0) return undefined;
    return (row) => {
      if (areZero(event, row, present)) return 0;
      let key = 0;
      for (const slot of slots)
        key = this.#extend(this.#extend(key, event.high[row + slot]!), event.low[row + slot]!);
      return this.#setOfKey.get(key) ?? this.#add(key, event, row);
    };
  }

  #extend(key: number, value: number): number {
    return (key | value) === 0 ? 0 : this.#keys.intern(key, value >>> 0);
  }

  #add(key: number, event: Struct, row: number): number {
    const text = (id: number): string => this.#agent.strings.get(id) ?? "";
    const context = this.#agent.contexts.get(event.long(row + event.slot("contextId"))) ?? [];
    const labels = [
      ...context.map(([name, value]) => ({ name: text(name), value: text(value) })),
      { name: "span_name", value: text(event.long(row + event.slot("spanName"))) },
      { name: "span_id", value: hexId(event, row, ["spanId"]) },
      { name: "trace_id", value: hexId(event, row, ["traceIdHi", "traceIdLo"]) },
    ].filter(({ name, value }) => name !== "" && value !== "");
    this.#labelCount += 1 + Math.max(context.length, labels.length);
    if (this.#labelCount > MAX_LABELS)
      throw new FormatError(`jfr: events have more than ${MAX_LABELS} labels`, "upload shorter recordings");
    const index = labels.length === 0 ? 0 : this.sets.push(labels) - 1;
    this.#setOfKey.set(key, index);
    return index;
  }
}

function areZero({ low, high }: Struct, row: number, slots: readonly number[]): boolean {
  let bits = 0;
  for (let index = 0; index < slots.length; index++)
    bits |= low[row + slots[index]!]! | high[row + slots[index]!]!;
  return bits === 0;
}

/** Formats 64-bit fields as one hexadecimal ID. Returns an empty string if they are all 0. */
function hexId(event: Struct, row: number, names: readonly string[]): string {
  const words = names
    .map((name) => row + event.slot(name))
    .flatMap((slot) => [event.high[slot]!, event.low[slot]!]);
  if (words.every((word) => word === 0)) return "";
  return words.map((word) => (word >>> 0).toString(16).padStart(8, "0")).join("");
}
