import { ManualClock } from "@hearth/testing";
import { expect, it } from "@jest/globals";

import { UploadRate } from "./ad-hoc-service.ts";

it("limits each tenant's ad hoc uploads, and follows changes of the limit", async () => {
  const clock = new ManualClock();
  let limit = 2;
  const rate = new UploadRate({ clock, adHocUploadsPerMinuteOf: () => limit });
  for (const tenant of ["acme", "acme", "other"]) rate.admit(tenant);
  expect(() => rate.admit("acme")).toThrow(
    "limit=2 per minute; retry later, or raise ad_hoc_uploads_per_minute",
  );
  await clock.advance(30_000);
  rate.admit("acme");
  expect(() => rate.admit("acme")).toThrow("too many ad hoc uploads");
  limit = 0;
  rate.admit("acme");
});
