import { describe, expect, it } from "@jest/globals";

import { processSettings, targetsOf, targetWarnings } from "./process.ts";

describe("-target", () => {
  it("accepts the original's other names, and says what runs instead", () => {
    const names = processSettings.fields.target.kind.parse("distributor,ingester,overrides-exporter");
    expect(targetsOf(names)).toEqual(["distributor", "segment-writer"]);
    expect(targetWarnings(names)).toEqual([
      expect.stringContaining("-target=ingester starts the segment-writer"),
      expect.stringContaining("-target=overrides-exporter starts nothing"),
    ]);
  });

  it("says where ad hoc files are served, although that name starts nothing", () => {
    expect(targetsOf(["ad-hoc-profiles"])).toEqual([]);
    expect(targetWarnings(["ad-hoc-profiles"])).toEqual([expect.stringContaining("query frontend")]);
  });
});
