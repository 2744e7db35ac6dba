import { ConnectError } from "@connectrpc/connect";
import { FAILURE_CLASSES, failureClassOf, UnavailableError } from "@hearth/errors";
import { expect, it } from "@jest/globals";

import { fromConnectError, toConnectError } from "./error-mapping.ts";

it.each(FAILURE_CLASSES)("carries the class %s to another process", (failureClass) => {
  const { rawMessage, code, metadata } = toConnectError(new UnavailableError("down", { failureClass }));
  expect(failureClassOf(fromConnectError(new ConnectError(rawMessage, code, metadata)))).toBe(failureClass);
});

it("adds nothing to an error whose code implies its class", () => {
  expect([...toConnectError(new UnavailableError("down")).metadata]).toEqual([]);
});
