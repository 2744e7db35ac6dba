import { expect, it } from "@jest/globals";

import { ServerApi } from "./server-api.ts";
import { uploadProfile } from "./upload-profile.ts";

it("states the rate and a time that identifies the upload, and returns the warnings", async () => {
  let query = new URLSearchParams();
  const api = new ServerApi({ url: "http://hearth", tenant: "", token: "" }, "write", async (url) => {
    query = new URL(url).searchParams;
    return Response.json({ warnings: ["a warning"] });
  });
  const target = { name: "shop", sampleRateHz: 99, timeMs: 1_773_144_000_000 };
  const warnings = await uploadProfile(api, new Blob(["main;work 3"]), target, new AbortController().signal);
  expect(warnings).toEqual(["a warning"]);
  expect(query.get("sampleRate")).toBe("99");
  expect(query.get("from")).toMatch(/^1773144000000(?!000)\d{6}$/u);
});
