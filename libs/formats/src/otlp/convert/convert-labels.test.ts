import type { JsonObject } from "@bufbuild/protobuf";
import { rejection } from "@hearth/errors";
import { labelValue, type Labels } from "@hearth/labels";
import { describe, expect, it } from "@jest/globals";
import {
  buildServices,
  convertOtlpExport,
  decodeOtlpExport,
  DEFAULT_CONVERT_LIMITS,
  type ConvertedExport,
  type ConvertOptions,
  type PartAction,
} from "../index.ts";
import { labelsOf, linesOf } from "../../../test/otlp/readable.ts";
import {
  encodeCurrent,
  exportSketch,
  profileSketch,
  stringIndex,
  type ExportSketch,
} from "../../../test/otlp/sketch.ts";

function convert(sketch: Partial<ExportSketch>, options: Partial<ConvertOptions> = {}): ConvertedExport {
  const request = exportSketch({ profiles: [profileSketch([{ values: [1] }])], ...sketch });
  return convertOtlpExport(decodeOtlpExport(encodeCurrent(request)), {
    nowNanos: 0n,
    limits: DEFAULT_CONVERT_LIMITS,
    ...options,
  });
}

/**
 * Formats the labels of each sample group, leaving out `__name__` and `__otel__`, which every group
 * has.
 */
function labelSets(converted: ConvertedExport): string[] {
  return converted.profiles.flatMap(({ groups }) =>
    groups.map((group) => labelsOf(group, "__name__", "__otel__")),
  );
}

const text = (key: string, value: string): JsonObject => ({ key, value: { stringValue: value } });

describe("labels of resources and scopes", () => {
  it.each<{ name: string; resource: readonly JsonObject[]; scope?: readonly JsonObject[]; want: string }>([
    { name: "no attributes", resource: [], want: "{service_name=unknown_service}" },
    {
      name: "a service",
      resource: [text("service.name", "api")],
      want: "{service.name=api service_name=api}",
    },
    {
      name: "an executable name without a service name",
      resource: [text("process.executable.name", "redis")],
      want: "{process.executable.name=redis service_name=unknown_service:redis}",
    },
    {
      name: "a service name on the scope is only a label",
      resource: [],
      scope: [text("service.name", "api")],
      want: "{service.name=api service_name=unknown_service}",
    },
    {
      name: "resource before scope, and the first non-empty value",
      resource: [text("a", ""), text("a", "1"), text("a", "2"), text("b", "")],
      scope: [text("a", "3"), text("b", "4")],
      want: "{a=1 b=4 service_name=unknown_service}",
    },
    {
      name: "names reserved for the server are dropped",
      resource: [text("service_name", "x"), text("__name__", "x"), text("__type__", "x"), text("", "x")],
      want: "{service_name=unknown_service}",
    },
    {
      name: "ids of processes and threads are dropped",
      resource: [
        text("process.pid", "1"),
        text("thread.id", "2"),
        text("process.environment_variable.HOME", "/"),
        text("host.name", "h"),
      ],
      want: "{host.name=h service_name=unknown_service}",
    },
    {
      name: "references to strings",
      resource: [
        { keyStrindex: stringIndex("service.name"), value: { stringValueStrindex: stringIndex("custom") } },
      ],
      want: "{service.name=custom service_name=custom}",
    },
    {
      name: "the literal key if both are set",
      resource: [{ key: "k", keyStrindex: stringIndex("service.name"), value: { stringValue: "v" } }],
      want: "{k=v service_name=unknown_service}",
    },
    {
      name: "invalid references are dropped",
      resource: [
        { keyStrindex: 99, value: { stringValue: "v" } },
        { key: "k", value: { stringValueStrindex: 99 } },
      ],
      want: "{service_name=unknown_service}",
    },
    {
      name: "values of every kind",
      resource: [
        { key: "int", value: { intValue: "-9223372036854775808" } },
        { key: "list", value: { arrayValue: { values: [{ intValue: "3" }] } } },
        { key: "lists", value: { arrayValue: { values: [{ stringValue: "a" }, { stringValue: "b" }] } } },
        {
          key: "nested",
          value: { arrayValue: { values: [{ arrayValue: { values: [{ stringValue: "a" }] } }] } },
        },
        { key: "bool", value: { boolValue: true } },
        { key: "double", value: { doubleValue: 1.5 } },
        { key: "bytes", value: { bytesValue: "AAAA" } },
        { key: "map", value: { kvlistValue: { values: [text("a", "b")] } } },
        { key: "none" },
      ],
      want: "{int=-9223372036854775808 list=3 service_name=unknown_service}",
    },
    {
      name: "labels are sorted by UTF-8 bytes",
      resource: [text("\u{ff5e}", "1"), text("\u{1f600}", "2"), text("Z", "3"), text("a", "4")],
      want: "{Z=3 a=4 service_name=unknown_service \u{ff5e}=1 \u{1f600}=2}",
    },
  ])("$name", ({ resource, scope = [], want }) => {
    expect(labelSets(convert({ resource, scope }))).toEqual([want]);
  });

  it("always include __name__, __otel__ and service_name", () => {
    const [profile] = convert({}).profiles;
    expect(labelsOf(profile!.groups[0]!)).toBe(
      "{__name__=process_cpu __otel__=true service_name=unknown_service}",
    );
  });
});

describe("the service name", () => {
  const serviceIn = (converted: ConvertedExport): string | undefined =>
    /service_name=([^ }]+)/u.exec(labelSets(converted)[0]!)?.[1];

  it.each<[Record<string, string>, string]>([
    [{ "k8s.deployment.name": "d", "service.name": "s" }, "s"],
    [{ "k8s.deployment.name": "d", "process.environment_variable.OTEL_SERVICE_NAME": "e" }, "e"],
    [{ "k8s.container.name": "c", "k8s.replicaset.name": "r", "k8s.deployment.name": "d" }, "d"],
    [{ "k8s.container.name": "c", "k8s.statefulset.name": "s" }, "s"],
    [{ "k8s.container.name": "c", "k8s.daemonset.name": "d" }, "d"],
    [{ "k8s.job.name": "j", "k8s.cronjob.name": "c" }, "c"],
    [{ "k8s.replicaset.name": "web-shop-7d9f8b6c54" }, "web-shop"],
    [{ "k8s.replicaset.name": "web-frontend" }, "web-frontend"],
    [{ "k8s.job.name": "backup-29123456" }, "backup"],
    [{ "process.executable.name": "java", "k8s.container.name": "c" }, "c"],
    [{ "service.name": "unknown_service:java", "k8s.container.name": "c" }, "c"],
    [{ "service.name": "unknown_service:java", "process.executable.name": "x" }, "unknown_service:java"],
    [{ "service.name": "", "k8s.pod.name": "p-1", "container.id": "ab12" }, "unknown_service"],
  ])("of %j is %s, even if no attribute becomes a label", (attributes, want) => {
    const resource = Object.entries(attributes).map(([key, value]) => text(key, value));
    expect(serviceIn(convert({ resource }, { attributes: { allowed: [], denied: ["*"] } }))).toBe(want);
  });
});

describe("labels of samples", () => {
  const samples = [
    { values: [1], attributeIndices: [1] },
    { values: [2], attributeIndices: [1, 3] },
    { values: [4], attributeIndices: [3] },
    { values: [8], attributeIndices: [2, 4] },
  ];

  it("split a profile into series, except for thread ids", () => {
    expect(
      linesOf(convert({ profiles: [profileSketch(samples)], resource: [text("service.name", "api")] })),
    ).toEqual([
      "process_cpu:cpu:nanoseconds:cpu:nanoseconds {service.name=api service_name=api thread.name=w-1} [=30]",
      "process_cpu:cpu:nanoseconds:cpu:nanoseconds {service.name=api service_name=api} [=40]",
      "process_cpu:cpu:nanoseconds:cpu:nanoseconds {service.name=api service_name=own thread.name=w-2} [=80]",
    ]);
  });

  it.each<{ name: string; options: Partial<ConvertOptions>; want: readonly string[] }>([
    {
      name: "custom exclusions",
      options: { attributes: { allowed: ["*", "thread.id"], denied: ["thread.name"] } },
      want: [
        "{service_name=unknown_service}",
        "{service_name=unknown_service thread.id=7}",
        "{service_name=own}",
      ],
    },
    {
      name: "no sample attributes",
      options: { attributes: { allowed: ["k8s.*"], denied: [] } },
      want: ["{service_name=unknown_service}", "{service_name=own}"],
    },
  ])("follow the policy: $name", ({ options, want }) => {
    expect(labelSets(convert({ profiles: [profileSketch(samples)] }, options))).toEqual(want);
  });

  it("do not override resource labels, and sets that become equal are merged", () => {
    const converted = convert({
      profiles: [
        profileSketch([
          { values: [1], attributeIndices: [1] },
          { values: [2], attributeIndices: [2] },
        ]),
      ],
      resource: [text("thread.name", "all")],
    });
    expect(linesOf(converted)).toEqual([
      "process_cpu:cpu:nanoseconds:cpu:nanoseconds {service_name=unknown_service thread.name=all} [=30]",
    ]);
  });

  it("take precedence if the number of labels is limited", () => {
    const resource = ["a", "b", "c"].map((key) => text(key, "1"));
    const limits = { ...DEFAULT_CONVERT_LIMITS, maxLabelNamesPerSeries: 5 };
    const converted = convert(
      { profiles: [profileSketch([{ values: [1], attributeIndices: [1] }])], resource },
      { limits },
    );
    expect(labelSets(converted)).toEqual(["{a=1 service_name=unknown_service thread.name=w-1}"]);
    expect(converted.counts.trimmedLabels).toBe(2);
  });
});

describe("prepareLabels", () => {
  const profiles = [
    profileSketch([
      { values: [1], attributeIndices: [1] },
      { values: [2], attributeIndices: [2] },
      { values: [4] },
    ]),
    profileSketch([{ values: [8] }]),
  ];
  const has = (labels: Labels, value: string): boolean => labels.some((label) => label.value === value);

  it("may change label sets, and sets that become equal are merged", () => {
    const prepareLabels = (labels: Labels): Labels => labels.filter(({ name }) => name !== "thread.name");
    expect(linesOf(convert({ profiles }, { prepareLabels })).map((line) => line.split(" ").at(-1))).toEqual([
      "[=70]",
      "[=80]",
    ]);
  });

  it("may drop label sets", () => {
    const prepareLabels = (labels: Labels): Labels | undefined => (has(labels, "w-1") ? undefined : labels);
    const converted = convert({ profiles }, { prepareLabels });
    expect(labelSets(converted)).toEqual([
      "{service_name=unknown_service thread.name=w-2}",
      "{service_name=unknown_service}",
      "{service_name=unknown_service}",
    ]);
    expect(converted.counts.relabelDroppedSamples).toBe(1);
  });

  it("may reject a label set, and with it the profile", () => {
    const tooLong = rejection({ reason: "label_value_too_long", problem: "too long" });
    const prepareLabels = (labels: Labels) => (has(labels, "w-2") ? tooLong : labels);
    const converted = convert({ profiles }, { prepareLabels });
    expect(converted.rejections).toEqual([{ index: 0, ...tooLong }]);
    expect(converted.profiles.map(({ index }) => index)).toEqual([1]);
  });
});

describe("the evaluate option", () => {
  const totalLabels = [{ name: "service_name", value: "total" }];
  const samples = [
    { values: [1], attributeIndices: [4] },
    { values: [2], stackIndex: 3 },
    { values: [3] },
    { values: [-4] },
  ];

  it.each<{ action: PartAction; maxSamples: number; want: string[] }>([
    { action: "keep", maxSamples: 4, want: ["own 10", "unknown_service 20"] },
    { action: "skip", maxSamples: 1, want: ["own 10"] },
    { action: { totalLabels }, maxSamples: 1, want: ["own 10", "total 50"] },
  ])("decides separately for each service of a profile: $action", ({ action, maxSamples, want }) => {
    const counts: number[] = [];
    const converted = convert(
      { profiles: [profileSketch(samples)] },
      {
        limits: { ...DEFAULT_CONVERT_LIMITS, maxSamplesPerProfile: maxSamples },
        evaluate({ labels, sampleCount }) {
          counts.push(sampleCount);
          return labelValue(labels, "service_name") === "own" ? "keep" : action;
        },
      },
    );
    const totals = converted.profiles[0]?.groups.map(
      ({ labels, values }) => `${labelValue(labels, "service_name")} ${values[0]!.low.join()}`,
    );
    expect({ counts, totals }).toEqual({ counts: [1, 3], totals: want });
  });
});

describe("buildServices", () => {
  it("builds rows by service, with shared symbols", () => {
    const converted = convert({
      profiles: [
        profileSketch([
          { values: [1], attributeIndices: [4] },
          { values: [2], stackIndex: 3 },
        ]),
      ],
    });
    const services = buildServices(converted, { tenant: "anonymous", rules: { renameWallCpu: true } });
    expect(
      services.map(({ serviceName, profile }) => `${serviceName} ${profile.rows.total.low.join()}`),
    ).toEqual(["own 10", "unknown_service 20"]);
    expect(services.every(({ profile }) => profile.symbols === converted.symbols)).toBe(true);
    const [own, unknown] = services.map(({ profile }) => [...profile.rows.profileId]);
    expect(own).toEqual(unknown);
  });

  it("gives identical profiles of one export different ids", () => {
    const same = profileSketch([{ values: [1] }]);
    const [service] = buildServices(convert({ profiles: [same, same] }), {
      tenant: "anonymous",
      rules: { renameWallCpu: true },
    });
    const { profileId } = service!.profile.rows;
    expect(profileId.slice(0, 16)).not.toEqual(profileId.slice(16));
  });
});

it("a sender is told by its resource's attributes, in any order", () => {
  const [service, pod] = [text("service.name", "api"), text("k8s.pod.name", "a")];
  const senderOf = (...resource: JsonObject[]): number => convert({ resource }).profiles[0]!.header.sender;
  expect(senderOf(service, pod)).toBe(senderOf(pod, service));
  expect(senderOf(service, pod)).not.toBe(senderOf(service, text("k8s.pod.name", "b")));
});
