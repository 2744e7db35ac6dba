import { expect, it } from "@jest/globals";

import { cpuCanIncludeWaiting } from "./cpu-waiting.ts";

it.each<[Record<string, string>, boolean]>([
  [{ "otel.scope.name": "com.grafana.pyroscope/python" }, true],
  [{ pyroscope_spy: "pyspy" }, true],
  [{ pyroscope_spy: "javaspy" }, true],
  [{ pyroscope_spy: "javaspy", jfr_event: "wall" }, true],
  [{ jfr_event: "wall" }, true],
  [{ pyroscope_spy: "javaspy", jfr_event: "itimer" }, false],
  [{ pyroscope_spy: "gospy" }, false],
  [{}, false],
])("whether CPU time with the labels %j can include waiting is %s", (labels, want) => {
  const totals = Object.entries(labels).map(([name, value]) => ({ name, values: [{ value }] }));
  expect(cpuCanIncludeWaiting(totals)).toBe(want);
});
