import { describe, expect, it } from "@jest/globals";
import { UnauthenticatedError } from "@hearth/errors";
import { parseTenants } from "./tenant-id.ts";

describe("parseTenants", () => {
  it.each([
    { name: "one", header: "acme", want: ["acme"] },
    { name: "several, sorted", header: "b|a|B", want: ["B", "a", "b"] },
    { name: "a repeated tenant", header: "a|a", want: ["a"] },
    { name: "metadata, which is ignored", header: "a:zone=eu:x|b:y=z", want: ["a", "b"] },
    { name: "all allowed special characters", header: "a!b_c.d*e'(f)-9", want: ["a!b_c.d*e'(f)-9"] },
    { name: "150 bytes", header: "a".repeat(150), want: ["a".repeat(150)] },
    { name: "repeated headers that agree", header: "a|b:x, b|a", want: ["a", "b"] },
    { name: "three dots", header: "...", want: ["..."] },
  ])("accepts $name", ({ header, want }) => {
    expect(parseTenants(header)).toEqual(want);
  });

  it.each([
    { name: "an empty header", header: "", want: "no org id" },
    { name: "nothing between the bars", header: "|", want: "no org id" },
    { name: "one empty part", header: "a|", want: "no org id" },
    { name: "metadata without a tenant", header: ":zone=eu", want: "no org id" },
    { name: "a slash", header: "team/a", want: "tenant ID 'team/a' contains unsupported character '/'" },
    { name: "a blank", header: "team a", want: "tenant ID 'team a' contains unsupported character ' '" },
    { name: "a percent sign", header: "a%41", want: "tenant ID 'a%41' contains unsupported character '%'" },
    {
      name: "a character outside ASCII",
      header: "😀",
      want: "tenant ID '😀' contains unsupported character '😀'",
    },
    { name: "151 bytes", header: "a".repeat(151), want: "tenant ID is too long: max 150 characters" },
    {
      name: "invalid characters before checking the length",
      header: "/".repeat(151),
      want: "unsupported character",
    },
    { name: "repeated headers that disagree", header: "a, b", want: "conflicting org IDs" },
    { name: "a repeated header that adds a tenant", header: "a|b, b", want: "conflicting org IDs" },
    { name: "a second header hidden in metadata", header: "a:x, b", want: "conflicting org IDs" },
    { name: "a second header that is empty", header: "a, ", want: "conflicting org IDs" },
    { name: "a dot", header: ".", want: "tenant ID is '.' or '..'" },
    { name: "two dots", header: "..", want: "tenant ID is '.' or '..'" },
    {
      name: "one invalid tenant among valid ones",
      header: "a|b/c",
      want: "tenant ID 'b/c' contains unsupported character '/'",
    },
  ])("rejects $name", ({ header, want }) => {
    expect(() => parseTenants(header)).toThrow(UnauthenticatedError);
    expect(() => parseTenants(header)).toThrow(want);
  });
});
