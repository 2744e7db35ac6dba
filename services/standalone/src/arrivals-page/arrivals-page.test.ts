import { create } from "@bufbuild/protobuf";
import { describe, expect, it } from "@jest/globals";
import { ArrivalOutcome, ListArrivalsResponseSchema } from "@hearth/proto/hearth/v1";
import { renderArrivalsPage } from "./arrivals-page.ts";

describe("arrivals page", () => {
  it("escapes every text", () => {
    const text = "<script>";
    const common = { outcome: ArrivalOutcome.REJECTED, reason: text, serviceName: `unknown_service${text}` };
    const arrival = {
      ...common,
      sender: { address: text, forwardedFor: text, userAgent: text },
      labels: [{ name: text, value: text }],
      format: text,
      problem: text,
      setting: text,
      remedy: text,
      profileTypes: [text],
      warnings: [text],
    };
    const page = renderArrivalsPage(
      create(ListArrivalsResponseSchema, {
        arrivals: [arrival],
        services: [common],
        missingDistributors: [{ address: text, problem: text }],
      }),
    );
    expect(page).not.toContain(text);
    expect(page.match(/&lt;script&gt;/g)).toHaveLength(18);
  });

  it("says that nothing has arrived only if all distributors responded", () => {
    const incomplete = create(ListArrivalsResponseSchema, { missingDistributors: [{ address: "a:1" }] });
    expect(renderArrivalsPage(create(ListArrivalsResponseSchema))).toContain("Nothing has arrived");
    expect(renderArrivalsPage(incomplete)).not.toContain("Nothing has arrived");
  });
});
