import { AnalysisService } from "@hearth/proto/hearth/v1";
import { HOUR_MS } from "@hearth/runtime/time-units";
import { expect, it } from "@jest/globals";

import { clientOf, NOW_MS, testFrontend } from "../../../services/query-frontend/test/fakes.ts";
import { encodedColumns } from "../../../services/query-frontend/test/responses.ts";
import { runTasksHere, withFindings } from "./with-findings.ts";

const profileTypeId = "process_cpu:cpu:nanoseconds:cpu:nanoseconds";
const hoursAgo = (from: number, to: number) => ({
  start: BigInt(NOW_MS - from * HOUR_MS),
  end: BigInt(NOW_MS - to * HOUR_MS),
});

it("limits the length of each side of a comparison separately", async () => {
  const test = withFindings(testFrontend({ maxQueryLengthMs: HOUR_MS }));
  runTasksHere(test);
  const columns = encodedColumns("a.io/x.Run;b.io/y.Run 5");
  test.backend.handler = () => ({ case: "aggregates", value: { columns } });
  const client = clientOf(AnalysisService, test);
  const request = { profileTypeId, a: hoursAgo(169, 168), b: hoursAgo(1, 0) };
  expect((await client.compareProfiles(request)).b?.total).toBe(5);
  await expect(client.compareProfiles({ ...request, a: hoursAgo(170, 168) })).rejects.toThrow(
    "exceeds the limit",
  );
});
