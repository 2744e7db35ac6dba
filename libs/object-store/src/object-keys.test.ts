import { describe, expect, it } from "@jest/globals";
import { InvalidArgumentError } from "@hearth/errors";

import {
  blockKeyOfLetter,
  blockObjectKey,
  deadLetterKey,
  parseObjectKey,
  rejectedLetterKey,
} from "./object-keys.ts";

const id = "01J2VJQPYDC160REPAD2VN88XN";

describe("blockObjectKey", () => {
  it.each([
    { name: "a segment is shared by tenants", type: "segment", want: `segments/7/anonymous/${id}/block.bin` },
    { name: "a merged block belongs to one tenant", type: "merged", want: `blocks/7/acme/${id}/block.bin` },
    { name: "a rollup keeps the layout", type: "rollup", want: `blocks/7/acme/${id}/block.bin` },
  ])("$name", ({ type, want }) => {
    expect(blockObjectKey({ tenant: "acme", shard: 7, kind: { type }, id })).toBe(want);
  });
});

describe("deadLetterKey", () => {
  it.each([
    { name: "of a segment", type: "segment", want: `dlq/7/anonymous/${id}/meta.pb` },
    { name: "of a tenant's block", type: "merged", want: `dlq/7/acme/${id}/meta.pb` },
  ])("$name", ({ type, want }) => {
    expect(deadLetterKey({ tenant: "acme", shard: 7, kind: { type }, id })).toBe(want);
  });
});

describe("a dead letter", () => {
  it.each([
    { tenant: "anonymous", want: `segments/7/anonymous/${id}/block.bin` },
    { tenant: "acme", want: `blocks/7/acme/${id}/block.bin` },
  ])("of tenant $tenant has keys for its block and for its rejected copy", ({ tenant, want }) => {
    const letter = { type: "deadLetter", shard: 7, tenant, id } as const;
    expect(blockKeyOfLetter(letter)).toBe(want);
    expect(parseObjectKey(rejectedLetterKey(letter))).toEqual({ ...letter, type: "rejectedLetter" });
  });
});

describe("parts of a key", () => {
  it.each([
    { name: "a tenant that refers to the parent folder", part: { tenant: ".." } },
    { name: "a tenant that refers to the same folder", part: { tenant: "." } },
    { name: "a tenant with a slash", part: { tenant: "a/b" } },
    { name: "an empty tenant", part: { tenant: "" } },
    { name: "a tenant that is too long", part: { tenant: "a".repeat(151) } },
    { name: "a tenant with non-ASCII characters", part: { tenant: "é" } },
    { name: "shard 0", part: { shard: 0 } },
    { name: "a fractional shard", part: { shard: 1.5 } },
    { name: "a shard beyond 32 bits", part: { shard: 2 ** 32 } },
    { name: "an id that is not a ULID", part: { id: "../../../etc/passwd" } },
    { name: "a ULID in lower case", part: { id: id.toLowerCase() } },
  ])("rejects $name", ({ part }) => {
    const block = { tenant: "acme", shard: 7, kind: { type: "merged" }, id, ...part };
    expect(() => blockObjectKey(block)).toThrow(InvalidArgumentError);
    expect(() => deadLetterKey(block)).toThrow(InvalidArgumentError);
  });
});

describe("parseObjectKey", () => {
  it.each([
    { key: `segments/1/anonymous/${id}/block.bin`, want: { type: "segment", shard: 1, id } },
    {
      key: `blocks/4294967295/.a!*'()_-/${id}/block.bin`,
      want: { type: "block", shard: 2 ** 32 - 1, tenant: ".a!*'()_-", id },
    },
    { key: `dlq/12/acme/${id}/meta.pb`, want: { type: "deadLetter", shard: 12, tenant: "acme", id } },
    {
      key: `dlq-refused/12/acme/${id}/meta.pb`,
      want: { type: "rejectedLetter", shard: 12, tenant: "acme", id },
    },
  ])("parses $key", ({ key, want }) => {
    expect(parseObjectKey(key)).toEqual(want);
  });

  it.each([
    "",
    "block.bin",
    `segments/1/acme/${id}/block.bin`,
    `segments/01/anonymous/${id}/block.bin`,
    `segments/4294967296/anonymous/${id}/block.bin`,
    `blocks/1/../${id}/block.bin`,
    `blocks/1/acme/${id}/meta.pb`,
    `blocks/1/acme/${id}/block.bin/x`,
    `dlq/1/acme/${id}/block.bin`,
    `other/1/acme/${id}/block.bin`,
    `blocks/1/acme/not-a-ulid/block.bin`,
  ])("returns undefined for %j", (key) => {
    expect(parseObjectKey(key)).toBeUndefined();
  });
});
