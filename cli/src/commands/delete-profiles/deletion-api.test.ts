import { describe, expect, it } from "@jest/globals";
import { FailedPreconditionError, UnavailableError } from "@hearth/errors";

import { DeletionApi } from "./deletion-api.ts";

describe("an error of the server", () => {
  it.each([
    { status: 401, error: FailedPreconditionError },
    { status: 404, error: FailedPreconditionError },
    { status: 429, error: UnavailableError },
    { status: 503, error: UnavailableError },
  ])("with status $status becomes $error.name", async ({ status, error }) => {
    const body = JSON.stringify({ code: "rejected", message: "the reason" });
    const server = { url: "http://hearth", tenant: "", token: "" };
    const api = new DeletionApi(server, async () => new Response(body, { status }));
    const call = api.list(new AbortController().signal);
    await expect(call).rejects.toThrow(new error("rejected: the reason"));
    await expect(call).rejects.toBeInstanceOf(error);
  });
});
