import { createClient } from "@connectrpc/connect";
import { describe, expect, it } from "@jest/globals";
import { FeatureFlagsService } from "@hearth/proto/capabilities/v1";
import { Version } from "@hearth/proto/version/v1";
import { inProcessTransport } from "@hearth/rpc";

import { clientFeatures } from "./client-features.ts";

describe("services for Grafana's Profiles Drilldown", () => {
  const transport = inProcessTransport(clientFeatures(), []);

  it("return the enabled features and the version of the query API", async () => {
    const { featureFlags } = await createClient(FeatureFlagsService, transport).getFeatureFlags({});
    expect(featureFlags.filter(({ enabled }) => enabled).map(({ name }) => name)).toEqual(["v2StorageLayer"]);
    expect((await createClient(Version, transport).version({})).QuerierAPI).toBe(1n);
  });
});
