import { ParsedCallTree, ROOT } from "../../parsed/parsed-call-tree.ts";
import type { ParsedProfile } from "../../parsed/parsed-profile.ts";
import { Defects } from "../../reading/defects.ts";
import { isNumber, isWeight, JsonReader, WEIGHT, type JsonObject } from "../../reading/json.ts";
import { MAX_PROFILES, withoutEmpty } from "../../reading/profiles.ts";
import { SamplesBuilder } from "../../parsed/samples-builder.ts";
import { chooseKind, UNITS, type SpeedscopeOptions } from "./speedscope-kind.ts";

const SCHEMA = "https://www.speedscope.app/file-format-schema.json";
const json = new JsonReader("speedscope");

/**
 * Profile names are truncated to this many characters, because a name may be a whole command line.
 * The result fits within the default limit on the length of a label value.
 */
const MAX_NAME_LENGTH = 512;

/** The sum of all profiles with the same name and unit. */
interface Group {
  readonly name: string;
  readonly unit: string;
  readonly samples: SamplesBuilder;
}

/**
 * Parses a speedscope file with any number of sampled and evented profiles.
 *
 * @throws {FormatError} if the file is malformed.
 */
export function parseSpeedscope(bytes: Uint8Array, options: SpeedscopeOptions): ParsedProfile[] {
  const { $schema = SCHEMA, shared, profiles, exporter } = json.object(json.parse(bytes), "the document");
  if ($schema !== SCHEMA) throw json.unexpected($schema, "$schema", SCHEMA);
  const reader = new ProfileReader(json.object(shared ?? {}, "shared"));
  for (const [index, profile] of json.array(profiles, "profiles").entries()) reader.read(profile, index);
  reader.defects.report(options);

  const groups = [...reader.groups.values()];
  const file = {
    exporter: typeof exporter === "string" ? exporter : "",
    units: groups.map(({ unit }) => unit),
  };
  return withoutEmpty(
    groups.map((group) => ({
      kind: chooseKind(group, file, options),
      labels: group.name === "" ? [] : [{ name: "profile_name", value: group.name }],
      tree: reader.tree,
      samples: group.samples.build(),
    })),
  );
}

class ProfileReader {
  readonly tree = new ParsedCallTree();
  readonly groups = new Map<string, Group>();
  readonly defects = new Defects({ format: "speedscope", positionName: "profile" });
  readonly #frames: readonly number[];

  constructor({ frames }: JsonObject) {
    this.#frames = json.array(frames ?? [], "shared.frames").map((frame, index) => {
      const path = `shared.frames[${index}]`;
      const { name } = json.object(frame, path);
      return this.tree.frame(this.tree.strings.internString(json.optionalString(name, `${path}.name`)));
    });
  }

  read(value: unknown, index: number): void {
    const path = `profiles[${index}]`;
    const profile = json.object(value, path);
    const { samples } = this.#groupOf(profile, path);
    const { type } = profile;
    if (type === "sampled") this.#readSampled(profile, path, samples);
    else if (type === "evented") this.#readEvented(profile, index, samples);
    else throw json.unexpected(type, `${path}.type`, '"sampled" or "evented"');
  }

  #groupOf({ name: rawName, unit = "none" }: JsonObject, path: string): Group {
    const name = json.optionalString(rawName, `${path}.name`).slice(0, MAX_NAME_LENGTH).toWellFormed();
    if (typeof unit !== "string" || !UNITS.includes(unit))
      throw json.unexpected(unit, `${path}.unit`, `one of ${UNITS.join(", ")}`);
    const key = `${unit} ${name}`;
    const group = this.groups.get(key) ?? { name, unit, samples: new SamplesBuilder() };
    if (this.groups.set(key, group).size > MAX_PROFILES)
      throw json.error(`too many profiles: limit=${MAX_PROFILES} (not configurable)`, "split the file");
    return group;
  }

  #readSampled(profile: JsonObject, path: string, samples: SamplesBuilder): void {
    const stacks = json.array(profile["samples"], `${path}.samples`);
    const weights = json.array(profile["weights"], `${path}.weights`);
    if (weights.length !== stacks.length)
      throw json.unexpected(weights.length, `${path}.weights.length`, `${stacks.length}, one per sample`);
    for (const [index, weight] of weights.entries()) {
      if (!isWeight(weight)) throw json.unexpected(weight, `${path}.weights[${index}]`, WEIGHT);
      const samplePath = `${path}.samples[${index}]`;
      let stack = ROOT;
      for (const frame of json.array(stacks[index], samplePath))
        stack = this.tree.child(stack, this.#frame(frame, samplePath));
      if (weight > 0) samples.add(samples.sample(stack), weight);
    }
  }

  #readEvented({ events, endValue }: JsonObject, profileIndex: number, samples: SamplesBuilder): void {
    const path = `profiles[${profileIndex}].events`;
    let stack = ROOT;
    let now = -Infinity;
    for (const [index, value] of json.array(events, path).entries()) {
      const eventPath = `${path}[${index}]`;
      const event = json.object(value, eventPath);
      const { at } = event;
      if (!isNumber(at)) throw json.unexpected(at, `${eventPath}.at`, "a number");
      if (at < now) this.defects.add("events that go back in time were given no duration", profileIndex);
      if (at > now && stack !== ROOT) samples.add(samples.sample(stack), at - now);
      now = Math.max(now, at);
      stack = this.#stackAfter(event, stack, eventPath);
    }
    if (stack === ROOT) return;
    this.defects.add("frames that were never closed were counted until endValue", profileIndex);
    if (isNumber(endValue) && endValue > now) samples.add(samples.sample(stack), endValue - now);
  }

  #stackAfter({ type, frame: index }: JsonObject, stack: number, path: string): number {
    const frame = this.#frame(index, path);
    if (type === "O") return this.tree.child(stack, frame);
    if (type !== "C") throw json.unexpected(type, `${path}.type`, '"O" or "C"');
    const { parent: parents, frame: frames } = this.tree.nodes;
    if (stack === ROOT || frames[stack] !== frame)
      throw json.unexpected(index, `the frame closed by ${path}`, "the innermost open frame");
    return parents[stack]!;
  }

  #frame(index: unknown, path: string): number {
    const frame = typeof index === "number" ? this.#frames[index] : undefined;
    if (frame === undefined)
      throw json.unexpected(index, `a frame of ${path}`, `an index below ${this.#frames.length}`);
    return frame;
  }
}
