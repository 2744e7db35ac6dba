import { describe, expect, it } from "@jest/globals";

import { defineSettings, setting } from "./index.ts";
import { changedSettings, renderSettings } from "./render.ts";
import { withoutUrlSecrets } from "./url-secrets.ts";

describe("withoutUrlSecrets", () => {
  it.each([
    ["https://me:hunter2@s3.example/path", "https://me:********@s3.example/path"],
    ["me:hunter2@s3.example:9000", "me:********@s3.example:9000"],
    ["http://:hunter2@proxy:3128", "http://:********@proxy:3128"],
    ["http://me:a@b/c,d@host", "http://me:********@host"],
    ["https://token@host", "https://********@host"],
    ["http://a:1@x,http://b:2@y", "http://a:********@x,http://b:********@y"],
    ["https://host/?sv=1&sig=abc&api_key=k", "https://host/?sv=1&sig=********&api_key=********"],
    ["http://host:4040/path", "http://host:4040/path"],
    ["dns+metastore:9095,b:9095", "dns+metastore:9095,b:9095"],
    ["me@example.com", "me@example.com"],
  ])("turns %s into %s", (url, want) => {
    expect(withoutUrlSecrets({ list: [url], count: 1 })).toEqual({ list: [want], count: 1 });
  });
});

it("configuration pages mask the password in any setting", () => {
  const endpoint = setting.string({ flag: "store.endpoint", default: "", doc: "Address." });
  const schemas = { store: defineSettings("Store", { endpoint }) };
  const settings = { store: { endpoint: "https://me:hunter2@host" } };
  expect(renderSettings(schemas, settings, "diff")).toContain("https://me:********@host");
  expect(changedSettings(schemas, settings)).toEqual([
    { name: "-store.endpoint", value: "https://me:********@host" },
  ]);
});
