import { createClient } from "@connectrpc/connect";
import { describe, expect, it } from "@jest/globals";
import { FeatureFlagsService } from "@hearth/proto/capabilities/v1";
import { Version } from "@hearth/proto/version/v1";
import { inProcessTransport } from "@hearth/rpc";

import { clientFeatures } from "./client-features.ts";

describe("services for Grafana's Profiles Drilldown", () => {
  it.each([
    { hasRuler: false, want: ["v2StorageLayer"] },
    { hasRuler: true, want: ["pyroscopeRuler", "pyroscopeRulerFunctions", "v2StorageLayer"] },
  ])("return the features $want and the version of the query API", async ({ hasRuler, want }) => {
    const transport = inProcessTransport(clientFeatures({ hasRuler }), []);
    const { featureFlags } = await createClient(FeatureFlagsService, transport).getFeatureFlags({});
    expect(featureFlags.filter(({ enabled }) => enabled).map(({ name }) => name)).toEqual(want);
    expect((await createClient(Version, transport).version({})).QuerierAPI).toBe(1n);
  });
});
