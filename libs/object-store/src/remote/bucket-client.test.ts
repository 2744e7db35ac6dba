import { expect, it } from "@jest/globals";

import { RequestError, StorageError } from "./bucket-client.ts";

const FACTS = { name: "GetObject", permission: "", identity: "ann", bucket: "b", endpoint: "http://s3" };

it("keeps a server's text from clients, and the query of a URL from the log", () => {
  const failure = new RequestError("rejected", "no route to 10.0.0.7", "bad request /b/key?sv=1&sig=canary");
  const { message, report } = new StorageError(failure, FACTS);
  expect(message).toBe("object storage failed with an unknown error on GetObject");
  expect(report).toContain("bad request /b/key?sv=***&sig=***:");
});
