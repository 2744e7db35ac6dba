import { execFileSync } from "node:child_process";
import { join } from "node:path";

import { expect, it } from "@jest/globals";

/** Jest cannot change its own time zone, so another process formats the range. */
const SCRIPT = `
  import { describePeriod } from "./libs/reports/src/period.ts";
  import { timeTicks } from "./ui/src/chart/axes.ts";
  import { editableTime, portableTime } from "./ui/src/controls/edited-time.ts";

  const [fromMs, toMs] = process.argv.slice(1).map(Date.parse);
  console.log(JSON.stringify({
    period: describePeriod({ fromMs, toMs }),
    ticks: timeTicks({ fromMs, toMs }, 4).map(({ label }) => label).join(", "),
    applied: [fromMs, toMs].map((timeMs) => Number(portableTime(editableTime(String(timeMs)), 0))),
  }));`;

it.each([
  {
    name: "in a zone with half an hour",
    zone: "Asia/Kolkata",
    range: ["2026-03-10T10:00Z", "2026-03-10T13:00Z"],
    period: "2026-03-10 15:30 to 18:30 UTC+5:30",
    ticks: "16:00, 17:00, 18:00",
  },
  {
    name: "within the repeated hour",
    zone: "America/New_York",
    range: ["2026-11-01T06:12Z", "2026-11-01T06:36Z"],
    period: "2026-11-01 01:12 to 01:36 UTC-5",
    ticks: "01:20, 01:30",
  },
  {
    name: "in which the clock goes back",
    zone: "Europe/Berlin",
    range: ["2026-10-25T00:40Z", "2026-10-25T01:20Z"],
    period: "2026-10-25 02:40 UTC+2 to 02:20 UTC+1",
    ticks: "02:50, 02:00, 02:10",
  },
  {
    name: "in which the clock goes forward",
    zone: "America/New_York",
    range: ["2026-03-08T06:00Z", "2026-03-08T08:00Z"],
    period: "2026-03-08 01:00 UTC-5 to 04:00 UTC-4",
    ticks: "01:30, 03:00, 03:30",
  },
  {
    name: "with a day of 25 hours",
    zone: "America/New_York",
    range: ["2026-10-30T16:00Z", "2026-11-02T17:00Z"],
    period: "2026-10-30 12:00 UTC-4 to 2026-11-02 12:00 UTC-5",
    ticks: "31 Oct, 1 Nov, 2 Nov",
  },
])("a range $name has its zone and ticks, and survives the picker", ({ zone, range, period, ticks }) => {
  const output = execFileSync(process.execPath, ["--input-type=module", "--eval", SCRIPT, ...range], {
    cwd: join(import.meta.dirname, "..", "..", ".."),
    env: { TZ: zone },
    encoding: "utf8",
  });
  expect(JSON.parse(output)).toEqual({ period, ticks, applied: range.map((time) => Date.parse(time)) });
});
