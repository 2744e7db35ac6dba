import { readFileSync } from "node:fs";
import { join } from "node:path";

import { describe, expect, it } from "@jest/globals";

import { clientSettings } from "../../../cli/src/commands/token/client-settings.ts";
import { check, type Expectation } from "./expectation.ts";
import { javaSnippet } from "./java-snippet.ts";
import { selectSenders } from "./senders.ts";
import { isSuccess, summarize, type Outcome } from "./summary.ts";

describe("check", () => {
  const expectation: Expectation = {
    profileType: "process_cpu:cpu:nanoseconds:cpu:nanoseconds",
    labels: {},
    path: /;main;burn[^;]*$/u,
    amount: 3e9,
  };
  const run = { output: "burn took 6000 ms\n", elapsedMs: 20_000 };

  it.each([
    {
      name: "adds up the lines of a function",
      rows: [";main;burn (a:1) 15e8 0", ";main;burn (a:2) 15e8 0"],
      isMet: true,
    },
    { name: "counts callees once", rows: [";main;burn 3e9 0", ";main;burn;clock 3e9 3e9"], isMet: true },
    { name: "rejects half the amount", rows: [";main;burn 15e8 0"], isMet: false },
    { name: "rejects twice the amount", rows: [";main;burn 6e9 0"], isMet: false },
    { name: "rejects an inverted stack", rows: [";burn 3e9 0", ";burn;main 3e9 3e9"], isMet: false },
    { name: "rejects an empty result", rows: ["total 0 0"], isMet: false },
  ])("$name", ({ rows, isMet }) => {
    expect(check(expectation, rows, run).isMet).toBe(isMet);
  });

  it("allows up to the elapsed time if the profiler counts waiting", () => {
    const waiting = { ...expectation, countsWaiting: true };
    expect(check(waiting, [";main;burn 6e9 0"], run)).toEqual({ isMet: true, message: "cpu 6.00 s" });
    expect(check(waiting, [";main;burn 12e9 0"], run).message).toContain("expected 1.95 s to 8.10 s");
  });

  it("takes the amount from the CPU time that an example prints", () => {
    const half = { ...expectation, amount: { shareOfPrintedCpuTime: 0.5 } };
    const printed = { output: "100 orders used 4000 ms of CPU time\n", elapsedMs: 9000 };
    expect(check(half, [";main;burn 2e9 0"], printed).isMet).toBe(true);
    expect(check(half, [";main;burn 4e9 0"], printed).isMet).toBe(false);
    expect(() => check(half, [";main;burn 2e9 0"], run)).toThrow("did not print its CPU time");
  });
});

describe("senders", () => {
  it("are selected once each, by whole words", () => {
    const names = selectSenders(["otlp", "go", "otlp-http"]).map(({ name }) => name);
    expect(names).toEqual(["otlp-grpc", "otlp-http", "go-example"]);
    expect(() => selectSenders(["go", "ru"])).toThrow('unknown sender "ru"');
  });

  it.each(["go", "java", "node", "python"])("include the %s example, selected by its version", (name) => {
    const [sender] = selectSenders([`${name}-example`]);
    expect(sender).toMatchObject({
      installation: { sourceDir: expect.stringMatching(`/examples/${name}$`) },
      expectations: expect.arrayContaining([expect.objectContaining({ labels: { version: "1.1.0" } })]),
    });
  });

  it.each([
    { sdk: "Go", program: "../../../examples/go/main.go" },
    { sdk: "Node.js", program: "../../../examples/node/shop.js" },
    { sdk: "Python", program: "../../../examples/python/shop.py" },
    { sdk: "Ruby", program: "programs/ruby/main.rb" },
    { sdk: "Rust", program: "programs/rust/src/main.rs" },
  ])("use the options that `token new` prints for $sdk", ({ sdk, program }) => {
    const settings = clientSettings({
      url: "http://a",
      token: "t",
      tenant: undefined,
      roles: new Set(["write"]),
    });
    const options =
      settings.find(({ title }) => title.startsWith(sdk))?.text.match(/^[\w.]*basic\w+/gimu) ?? [];
    const source = readFileSync(join(import.meta.dirname, program), "utf8");
    expect(options).not.toHaveLength(0);
    expect(options.filter((option) => !source.includes(option))).toEqual([]);
  });

  it.each([
    ["go", "go/main.go"],
    ["java", "java/Main.java"],
    ["js", "node/main.js"],
    ["python", "python/main.py"],
  ])("run the %s code of the guide on slow endpoints", (language, file) => {
    const [guide = "", program = ""] = [
      "../../../docs/guides/slow-endpoint.md",
      `endpoints/programs/${file}`,
    ].map((path) => readFileSync(join(import.meta.dirname, path), "utf8").replaceAll(/^[ \t]+/gmu, ""));
    const paragraphs = [...guide.matchAll(/^```(\w+)\n([^`]+)\n```/gmu)].flatMap(([, name, code = ""]) =>
      name === language ? code.split("\n\n") : [],
    );
    expect(paragraphs).not.toEqual([]);
    expect(paragraphs.filter((paragraph) => !program.includes(paragraph))).toEqual([]);
  });

  it("include the manual's Java snippet, redirected to the test's server", () => {
    const commands = [expect.stringMatching(/=\$SERVER_URL.*-jar app\.jar$/su)];
    expect(selectSenders(["java-manual"])).toMatchObject([{ commands }]);
    const elsewhere = "### Java\n```sh\nmvn\n\nA=my-service B=http://other java\n```";
    expect(() => javaSnippet(elsewhere)).toThrow("the Java section of send-profiles.md");
  });
});

it.each([
  "docs/getting-started/send-profiles.md",
  "examples/python/shop.py",
  "ui/src/onboarding/snippets.ts",
])("%s sets up Python's SDK as it is calibrated", (path) => {
  expect(readFileSync(join(import.meta.dirname, "..", "..", "..", path), "utf8")).toMatch(
    /^ +cpu_implementation=pyroscope\.ProfilerImplementation\.Signal,/mu,
  );
});

describe("summary", () => {
  const passed: Outcome = { name: "go", status: "passed", message: "cpu 3.00 s" };
  const missing: Outcome = { name: "ruby", status: "not installed", message: "no gem\nmore" };
  const failed: Outcome = { name: "rust", status: "failed", message: "no profile" };

  it("says why a sender is not installed", () => {
    expect(summarize([passed, missing]).split("\n")).toEqual([
      "SENDER  RESULT         DETAILS",
      "go      passed         cpu 3.00 s",
      "ruby    not installed  no gem",
      "",
      "1 passed, 0 failed, 1 not installed",
    ]);
  });

  it.each([
    { name: "tolerates a missing sender", outcomes: [passed, missing], requiresAll: false, want: true },
    {
      name: "fails if a required one is missing",
      outcomes: [passed, missing],
      requiresAll: true,
      want: false,
    },
    { name: "fails if all are missing", outcomes: [missing], requiresAll: false, want: false },
    { name: "fails if one fails", outcomes: [passed, failed], requiresAll: false, want: false },
  ])("$name", ({ outcomes, requiresAll, want }) => {
    expect(isSuccess(outcomes, { requiresAll })).toBe(want);
  });
});
