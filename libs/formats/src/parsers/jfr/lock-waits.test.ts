import { EXECUTION_SAMPLE_ID, STACK_FIELD, writeJfr } from "@hearth/testing";
import { describe, expect, it } from "@jest/globals";

import { stacksOf } from "../../../test/real-files.ts";
import { parseJfr } from "./parse-jfr.ts";

/** Added types are numbered after the writer's own, two of which follow the execution sample. */
const MONITOR_ID = EXECUTION_SAMPLE_ID + 3;

describe.each(["jdk.JavaMonitorEnter", "jdk.ThreadPark"])("%s", (type) => {
  it.each([
    { name: "stands for its interval if it is shorter", setting: ["lock", "1000"], want: [11, 8000] },
    { name: "is not scaled if all events are recorded", setting: ["lock", "0"], want: [2, 7100] },
    { name: "is not scaled by the JDK's threshold", setting: ["threshold", "1000 ns"], want: [2, 7100] },
  ])("$name", ({ setting, want }) => {
    const fields = `${STACK_FIELD} duration:long`;
    const file = writeJfr({
      types: { "jdk.JavaMonitorEnter": fields, [type]: fields },
      events: [
        ["jdk.ActiveSetting", EXECUTION_SAMPLE_ID, "enabled", "true"],
        ["jdk.ActiveSetting", MONITOR_ID, ...setting],
        [type, 1, 100],
        [type, 1, 7000],
      ],
    });
    const profiles = [...parseJfr(file, { warn: () => undefined })];
    expect([0, 1].map((index) => stacksOf(profiles, index).get("App.main"))).toEqual(want);
  });
});
