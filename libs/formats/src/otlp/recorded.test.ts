import { readdirSync, readFileSync } from "node:fs";
import { describe, expect, it } from "@jest/globals";
import {
  convertOtlpExport,
  decodeOtlpExport,
  decodeOtlpExportJson,
  DEFAULT_CONVERT_LIMITS,
  type ConvertedExport,
} from "./index.ts";
import { linesOf, typeOf } from "../../test/otlp/readable.ts";

function convertFixture(name: string): ConvertedExport {
  const body = readFileSync(new URL(`../../test/otlp/fixtures/${name}`, import.meta.url));
  const exported = name.endsWith(".json") ? decodeOtlpExportJson(body) : decodeOtlpExport(body);
  return convertOtlpExport(exported, { nowNanos: 0n, limits: DEFAULT_CONVERT_LIMITS });
}

const CPU = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
const ATTRIBUTES =
  "a.empty=filled a.int=-5 a.one=only a.string=x y,z both=resource größe=日本 k=? scope.only=yes service.name=attrs service_name=attrs";
const FRONTEND = "host.name=node-a service.name=frontend service.version=2.1 service_name=frontend";
const FRONTEND_B = `host.name=node-a scope.kind=second ${FRONTEND.replace("host.name=node-a ", "")}`;
const BACKEND = "service.name=backend service.namespace=prod service_name=backend";
const DECODE = "main.main;app.handle;app.decode";
const UNKNOWN = "k8s.pod.name=pg-0 process.executable.name=postgres service_name";

/**
 * Exports that were sent to a real Pyroscope server. The expected labels and totals come from that
 * server's query results.
 */
const cases = [
  {
    about: "samples with timestamps or values, a sample attribute, a resource without attributes",
    files: ["plain.json"],
    want: [
      `${CPU} {service.name=api service.version=3 service_name=api} [main=30000000 main;serve;spin=20000000]`,
      `${CPU} {service.name=api service.version=3 service_name=api thread.name=w-1} [main;serve=50000000]`,
      `${CPU} {service_name=unknown_service} [main;serve;spin=70000000]`,
    ],
  },
  {
    about: "attributes of every kind",
    files: ["attributes.pb", "attributes.json"],
    want: [
      `memory:alloc_space:bytes:memory:bytes {${ATTRIBUTES.replace("?", "one")}} [attrs.main=64]`,
      `memory:alloc_space:bytes:memory:bytes {${ATTRIBUTES.replace("?", "two")}} [attrs.main=128]`,
    ],
  },
  {
    about: "the period type names the profile",
    files: ["kinds.pb"],
    want: [
      ["memory:alloc_objects:count:memory:bytes", 3, 6],
      ["mutex:contentions:count:mutex:count", 4, 8],
      ["block:delay:nanoseconds:block:count", 500, 1000],
      ["process_cpu:cpu:nanoseconds:process_cpu:nanoseconds", 70, 140],
      ["wall:wall:nanoseconds:wall:nanoseconds", 9, 18],
    ].map(
      ([type, leaf, main]) =>
        `${type} {service.name=kinds service_name=kinds} [kinds.main;kinds.leaf=${leaf} kinds.main=${main}]`,
    ),
  },
  {
    about: "native frames keep their addresses",
    files: ["native.pb"],
    want: [
      `${CPU} {service.name=redis service_name=redis} [0x5678;0x1234;do_syscall_64=210526312 0x5678;0x1234=473684202]`,
    ],
  },
  {
    about: "values of an off-CPU sample are summed",
    files: ["off-cpu.pb"],
    want: [
      "off_cpu:off_cpu:nanoseconds:: {service.name=waiter service_name=waiter} [pg.main;pg.exec;pg.sort=6500 pg.main;pg.exec=40]",
    ],
  },
  {
    about: "resources, scopes, inlined frames, spans",
    files: ["services.pb", "services.json"],
    want: [
      `${CPU} {${FRONTEND} thread.name=worker-1} [${DECODE};db.query=50000000]`,
      `${CPU} {${FRONTEND} thread.name=worker-2} [${DECODE};json.encode=30000000@1112131415161718]`,
      `${CPU} {${FRONTEND}} [${DECODE}=20000000@1112131415161718 ${DECODE};db.query=70000000@a1a2a3a4a5a6a7a8]`,
      `${CPU} {${FRONTEND_B}} [${DECODE};db.query=30000000 ${DECODE}=80000000]`,
      `${CPU} {${FRONTEND_B} thread.name=worker-1} [${DECODE};db.query=500000000]`,
      `${CPU} {${FRONTEND_B} thread.name=worker-2} [${DECODE};json.encode=300000000@1112131415161718]`,
      `${CPU} {${FRONTEND_B}} [${DECODE}=200000000@1112131415161718 ${DECODE};db.query=700000000@a1a2a3a4a5a6a7a8]`,
      `${CPU} {${BACKEND} thread.name=worker-1} [${DECODE};db.query=5000000000]`,
      `${CPU} {${BACKEND} thread.name=worker-2} [${DECODE};json.encode=3000000000@1112131415161718]`,
      `${CPU} {${BACKEND}} [${DECODE}=2000000000@1112131415161718 ${DECODE};db.query=7000000000@a1a2a3a4a5a6a7a8]`,
    ],
  },
  {
    about: "the service name comes from the executable or a sample, or is unknown",
    files: ["unknown-service.pb"],
    want: [
      `${CPU} {${UNKNOWN}=unknown_service:postgres thread.name=pg-writer} [pg.main;pg.exec=41237112]`,
      `${CPU} {${UNKNOWN}=unknown_service:postgres} [pg.main;pg.exec;pg.sort=20618556]`,
      `${CPU} {${UNKNOWN}=from-sample} [pg.main=30927834]`,
      `${CPU} {service_name=unknown_service thread.name=pg-writer} [pg.main;pg.exec=41237112]`,
      `${CPU} {service_name=unknown_service} [pg.main;pg.exec;pg.sort=20618556]`,
      `${CPU} {service_name=from-sample} [pg.main=30927834]`,
    ],
  },
].flatMap(({ files, ...rest }) => files.map((file) => ({ ...rest, file })));

describe("recorded exports", () => {
  it.each(cases)("$file: $about", ({ file, want }) => {
    const converted = convertFixture(file);
    expect(linesOf(converted)).toEqual(want);
    expect(converted.rejections).toEqual([]);
  });
});

describe("exports of real Java profilers", () => {
  const MAIN = "{service_name=unknown_service thread.name=main}";

  it.each([
    [
      "async-profiler-4.4-lock.pb",
      `mutex:delay:nanoseconds:mutex:count ${MAIN} [W.main;W.spin;java.lang.Object_[i]=41593597]`,
    ],
    [
      "async-profiler-4.5-alloc.pb",
      `memory:alloc_space:bytes:space:bytes ${MAIN} [W.main;W.spin;byte[]_[i]=37748664]`,
    ],
    ["async-profiler-4.6-cpu.pb", `${CPU} ${MAIN} [[no_Java_frame]=10000000]`],
    ["jfrconv-4.5-cpu.pb", `${CPU} ${MAIN} [W.main;W.spin=20000000]`],
  ])("%s has the usual type and plain thread names", (file, want) => {
    expect(linesOf(convertFixture(file))).toContain(want);
  });

  it("the Java agent's itimer profile is CPU time", () => {
    const converted = convertFixture("java-agent-2.9.2.pb");
    expect(converted.profiles.map(typeOf)).toEqual([CPU]);
    expect(linesOf(converted)[0]).toContain("W.main;W.spin");
  });
});

// The profiler's own reporter and the Collector's pdata 0.165 encoded this export from made-up
// events. The Kubernetes attributes were added in between, as a processor would add them.
it("an export of the eBPF profiler has one series per process, type and thread name", () => {
  const shop =
    "{container.id=3f2a k8s.container.name=app k8s.deployment.name=shop process.executable.name=python3 process.executable.path=/bin/python3 service_name=shop thread.name=web}";
  expect(linesOf(convertFixture("ebpf-profiler.pb")).sort()).toEqual([
    `events:events:count:: ${shop} [0x1234;handle=3]`,
    `off_cpu:off_cpu:nanoseconds:: ${shop} [0x1234;handle;schedule=3000]`,
    `${CPU} ${shop} [0x1234;handle;schedule=150000000]`,
    `${CPU} {process.executable.name=sshd process.executable.path=/bin/sshd service_name=unknown_service:sshd thread.name=sshd} [0x1234=150000000]`,
    `${CPU} {route=/pay service_name=pay thread.name=pay} [0x1234=150000000@0102030405060708]`,
    `${CPU} {service_name=unknown_service thread.name=kswapd0} [schedule=150000000]`,
  ]);
});

describe("real senders", () => {
  it.each(readdirSync(new URL("../../test/otlp/fixtures", import.meta.url)))(
    "get no warning for %s",
    (name) => {
      expect(convertFixture(name).warnings).toEqual([]);
    },
  );
});
