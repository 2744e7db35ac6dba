import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { ResponseLimit } from "@hearth/runtime";
import { buildPprof } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";

import { drawFiles as drawWithin, type DrawTask } from "./draw-files.ts";
import { storableBytes } from "./read-file.ts";

const drawFiles = (task: DrawTask) => drawWithin(task, ResponseLimit.NONE);

describe("ad hoc profiles", () => {
  const heap = {
    name: "heap",
    bytes: buildPprof({
      sampleTypes: [
        ["alloc_objects", "count"],
        ["alloc_space", "bytes"],
      ],
      samples: [
        { stack: ["b", "a"], values: [1, 64] },
        { stack: ["c"], values: [1, -8] },
      ],
    }),
  };
  const collapsed = (text: string) => ({ name: "stacks", bytes: Buffer.from(text) });

  it("draws the chosen type without negative samples", () => {
    const { flamebearerProfile } = drawFiles({ left: heap, profileType: "alloc_space", maxNodes: 0 });
    expect(JSON.parse(flamebearerProfile)).toMatchObject({
      flamebearer: { names: ["total", "a", "b"], numTicks: 64 },
    });
  });

  it("compares only files that share a type", () => {
    const task = { left: collapsed("a;b 7\n"), right: collapsed("a;c 9\n"), maxNodes: 0 };
    expect(JSON.parse(drawFiles(task).flamebearerProfile)).toMatchObject({ leftTicks: 7, rightTicks: 9 });
    expect(() => drawFiles({ ...task, right: heap })).toThrow("no common profile types");
  });

  it("says what an unknown file looks like", () => {
    expect(() => drawFiles({ left: collapsed("a;b 7 9\n"), maxNodes: 0 })).toThrow("two counts");
  });

  it("matches the generated Java classes of two JVMs", () => {
    const task = { left: collapsed("$Proxy1.pay 7\n"), right: collapsed("$Proxy2.pay 9\n"), maxNodes: 0 };
    expect(JSON.parse(drawFiles(task).flamebearerProfile).flamebearer.names).toEqual([
      "total",
      "$Proxy_.pay",
    ]);
  });

  it("rejects a file whose list of profile types is huge", () => {
    const sampleTypes = Array.from({ length: 20 }, (_, n) => [`${n}`.padEnd(4000, "x"), "count"] as const);
    const left = { name: "types", bytes: buildPprof({ sampleTypes, samples: [] }) };
    expect(() => drawFiles({ left, maxNodes: 0 })).toThrow("more than 65536 characters");
  });

  it("reads its own flame graph JSON", () => {
    const drawn = drawFiles({ left: collapsed("a 1\na;b 7\na;c;d 2\ne;b 3\n"), maxNodes: 0 });
    expect(drawFiles({ left: collapsed(drawn.flamebearerProfile), maxNodes: 0 })).toEqual(drawn);
  });

  it("stores a JFR file's profiles, but not its environment", () => {
    const upload = readFileSync(
      new URL("../../../../../test/fixtures/profiles/files/jdk17-default.jfr.gz", import.meta.url),
    );
    const stored = storableBytes(upload);
    const hasEnvironment = (bytes: Uint8Array) => gunzipSync(bytes).includes("InitialEnvironmentVariable");
    const draw = (bytes: Uint8Array) => drawFiles({ left: { name: "a.jfr", bytes }, maxNodes: 0 });
    expect([upload, stored].map(hasEnvironment)).toEqual([true, false]);
    expect(draw(stored)).toEqual(draw(upload));
  });
});
