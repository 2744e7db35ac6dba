import { ParsedCallTree } from "../../parsed/parsed-call-tree.ts";
import type { ParsedProfile, ParseOptions } from "../../parsed/parsed-profile.ts";
import { JsonReader } from "../../reading/json.ts";
import { memoryBytes, withoutEmpty } from "../../parsed/profile-kinds.ts";
import { SamplesBuilder } from "../../parsed/samples-builder.ts";
import { V8NodeReader } from "./v8-nodes.ts";

const json = new JsonReader("heapprofile");

/**
 * Parses a sampling heap profile from Chrome or Node.js. Like DevTools, we take the sizes from the
 * tree's nodes. The `samples` list is ignored, because it repeats those sizes and also includes the
 * allocations made while writing the profile.
 *
 * @throws {FormatError} if the file is malformed.
 */
export function parseHeapProfile(bytes: Uint8Array, _options: ParseOptions): ParsedProfile[] {
  const document = json.object(json.parse(bytes), "the document");
  if ("snapshot" in document)
    throw json.error(
      "this is a heap snapshot",
      "record a sampling profile, for example with node --heap-prof",
    );
  const { head } = json.object(document["profile"] ?? document, "profile");
  if (!("selfSize" in json.object(head, "head")))
    throw json.unexpected(undefined, "head.selfSize", "a number");
  const tree = new ParsedCallTree();
  const reader = new V8NodeReader(json, tree);
  const samples = new SamplesBuilder();
  for (const node of reader.readNested(head)) {
    const sizeBytes = reader.weight(node, "selfSize");
    if (sizeBytes > 0) samples.add(samples.sample(node.stack), sizeBytes);
  }
  return withoutEmpty([{ kind: memoryBytes("inuse_space"), labels: [], tree, samples: samples.build() }]);
}
