import { expect, it } from "@jest/globals";

import { accessOnAdminPort, accessOnClientPort } from "./admin-server.ts";

const ADMIN = { mode: "additional", httpListenPort: 4042, allowRemoteChanges: false } as const;

it.each([
  { httpListenAddress: "localhost", allowRemoteChanges: false, want: "anybody" },
  { httpListenAddress: "::1", allowRemoteChanges: false, want: "anybody" },
  { httpListenAddress: "", allowRemoteChanges: false, want: "local" },
  { httpListenAddress: "0.0.0.0", allowRemoteChanges: false, want: "local" },
  { httpListenAddress: "10.0.0.1", allowRemoteChanges: false, want: "local" },
  { httpListenAddress: "", allowRemoteChanges: true, want: "anybody" },
])("an admin port with %j", ({ want, ...settings }) => {
  expect(accessOnAdminPort({ ...ADMIN, ...settings }).type).toBe(want);
});

it("the client port stays closed to remote changes when the admin port is opened", () => {
  expect(accessOnClientPort({ ...ADMIN, httpListenAddress: "", allowRemoteChanges: true })).toEqual({
    type: "local",
    advice: expect.stringMatching(/kubectl exec.*port-forward.*docker exec.*admin listener on port 4042/u),
  });
});
