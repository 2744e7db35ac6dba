/*
 * Reads the values of the labels for an event's thread and class. The values must be the same in
 * every process of a service, so we mask the counters and addresses in them.
 */
import { CLASS_LABEL, THREAD_LABEL } from "@hearth/labels/identity";
import { stableJavaName } from "@hearth/symbols";
import { withoutNumbers } from "../../reading/thread-names.ts";
import type { ConstantPools, Getter, TextForm } from "./constant-pools.ts";
import { Struct } from "./struct.ts";

/** Virtual threads have no name unless the program gives them one. */
const VIRTUAL_THREAD = "[virtual]";
const MAX_NAME_LENGTH = 500;
/** Matches the IDs in thread names: UUIDs, hash codes, IP addresses and numbers like `1.7`. */
const THREAD_IDS =
  /(?<![\da-z])(?:[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}|(?:0x)?(?=[a-f]*\d)[\da-f]{6,}|\d+(?:\.\d+)*)(?![\da-z])/gi;
/** A hidden class, such as a lambda's, ends with its address, a hash code, or both. */
const HIDDEN_SUFFIX = /(?:[+/.]0x[\da-f]{8,16}(?:[./]\d+)?|[./]\d+)$/;
const PRIMITIVES = new Map(
  Object.entries({
    B: "byte",
    C: "char",
    D: "double",
    F: "float",
    I: "int",
    J: "long",
    S: "short",
    Z: "boolean",
  }),
);

const THREAD_FORM = formOf((name) => withoutNumbers(name.replaceAll(THREAD_IDS, "N")));
const CLASS_FORM = formOf(sourceClassName);

/** Says where an event has the value of a label. */
export interface LabelSource {
  readonly label: string;
  /** An event has at most one of these fields. */
  readonly fields: readonly string[];
  /** Returns a getter for the label's value, which is empty if it is unknown. */
  readonly getter: (event: Struct, field: string, pools: ConstantPools) => Getter<string>;
}

export const LABEL_SOURCES: readonly LabelSource[] = [
  { label: THREAD_LABEL, fields: ["sampledThread", "eventThread"], getter: threadGetter },
  {
    label: CLASS_LABEL,
    fields: ["objectClass", "monitorClass", "parkedClass", "lockClass", "object"],
    getter: classGetter,
  },
];

function threadGetter(event: Struct, field: string, pools: ConstantPools): Getter<string> {
  return pools.getter(event, field, "", (type) => {
    const thread = new Struct(type);
    const javaName = pools.textGetter(thread, "javaName", THREAD_FORM);
    const osName = pools.textGetter(thread, "osName", THREAD_FORM);
    const virtual = thread.column("virtual");
    return (reader) => {
      thread.read(reader);
      return javaName(0) || (thread.low[virtual] === 0 ? osName(0) : VIRTUAL_THREAD);
    };
  });
}

function classGetter(event: Struct, field: string, pools: ConstantPools): Getter<string> {
  if (field !== "object") return pools.textGetter(event, field, CLASS_FORM);
  // `jdk.OldObjectSample` refers to an object, which in turn has the class.
  return pools.getter(event, field, "", (type) => {
    const object = new Struct(type);
    const name = pools.textGetter(object, "type", CLASS_FORM);
    return (reader) => {
      object.read(reader);
      return name(0);
    };
  });
}

/** Spells a class as `jfr print` does: `[Ljava/lang/String;` becomes `java.lang.String[]`. */
function sourceClassName(descriptor: string): string {
  const element = descriptor.replace(/^\[+/, "");
  const dimensions = descriptor.length - element.length;
  const name = dimensions === 0 ? element : (PRIMITIVES.get(element) ?? element.replaceAll(/^L|;$/g, ""));
  return stableJavaName(name).replace(HIDDEN_SUFFIX, "_").replaceAll("/", ".") + "[]".repeat(dimensions);
}

function formOf(normalize: (name: string) => string): TextForm<string> {
  return {
    empty: "",
    decode: (reader) => normalize(reader.stringAt(reader.position).slice(0, MAX_NAME_LENGTH)),
  };
}
