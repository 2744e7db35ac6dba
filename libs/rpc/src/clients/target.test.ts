import { describe, expect, it } from "@jest/globals";

import { parseTarget, resolveTarget } from "./target.ts";

describe("parseTarget", () => {
  it.each([
    {
      text: "localhost:9095",
      want: { type: "static", addresses: [{ id: "localhost:9095", host: "localhost", port: 9095 }] },
    },
    {
      text: " a:1/node-0, b:2/node-1,",
      want: {
        type: "static",
        addresses: [
          { id: "node-0", host: "a", port: 1 },
          { id: "node-1", host: "b", port: 2 },
        ],
      },
    },
    {
      text: "[::1]:9095",
      want: { type: "static", addresses: [{ id: "[::1]:9095", host: "[::1]", port: 9095 }] },
    },
    { text: "dns:///backend.ns:9095", want: { type: "dns", host: "backend.ns", port: 9095 } },
    { text: "dns+backend:9095", want: { type: "dns", host: "backend", port: 9095 } },
    { text: "kubernetes:///metastore.ns:9095", want: { type: "dns", host: "metastore.ns", port: 9095 } },
    { text: "dns:///_grpc._tcp.backend.ns.:9095", want: { type: "dns", host: "backend.ns.", port: 9095 } },
    {
      text: "dnssrvnoa+_grpc._tcp.a.:9095",
      want: { type: "srv", name: "_grpc._tcp.a.", resolvesHosts: false },
    },
  ])("reads $text", ({ text, want }) => {
    expect(parseTarget(text)).toEqual(want);
  });

  it.each([
    { text: "", problem: "the address is empty" },
    { text: "localhost", problem: "must have the form host:port: got=localhost" },
    { text: "a:0", problem: "must have the form host:port" },
    { text: "a:65536", problem: "must have the form host:port" },
    { text: "a:1,a:1", problem: "repeated: id=a:1" },
    { text: "dnssrv+a,dnssrv+b", problem: "expected one name of SRV records" },
    { text: "http://a:1", problem: "unknown address format" },
  ])("rejects '$text': $problem", ({ text, problem }) => {
    expect(() => parseTarget(text)).toThrow(problem);
  });
});

describe("resolveTarget", () => {
  it("returns the addresses of a list, sorted by id", async () => {
    const found = await resolveTarget(parseTarget("b:1/2,a:1/1"), {});
    expect(found.map(({ id }) => id)).toEqual(["1", "2"]);
  });

  it.each([
    { scheme: "dnssrvnoa+", want: ["a:1", "gone:2"] },
    { scheme: "dnssrv+", want: ["10.0.0.1:1"] },
  ])("follows SRV records with $scheme, even if one host is gone", async ({ scheme, want }) => {
    const found = await resolveTarget(parseTarget(`${scheme}_grpc._tcp.x`), {
      lookupSrv: async () => [
        { name: "gone", port: 2 },
        { name: "a", port: 1 },
      ],
      lookup: async (host) => (host === "a" ? ["10.0.0.1"] : Promise.reject(new Error("no such name"))),
    });
    expect(found.map(({ id }) => id)).toEqual(want);
  });

  it("returns the distinct addresses of a host name, sorted", async () => {
    const lookup = (): Promise<string[]> => Promise.resolve(["10.0.0.2", "10.0.0.1", "10.0.0.2", "fd00::1"]);
    const found = await resolveTarget(parseTarget("dns:///x:9095"), { lookup });
    expect(found.map(({ id }) => id)).toEqual(["10.0.0.1:9095", "10.0.0.2:9095", "[fd00::1]:9095"]);
  });
});
