import { Code, ConnectError } from "@connectrpc/connect";
import { errorFromJson, errorToJson } from "@connectrpc/connect/protocol-connect";
import {
  CanceledError,
  DataLossError,
  DomainError,
  InvalidArgumentError,
  isStorageFailure,
  NotFoundError,
  RemoteError,
  ResourceExhaustedError,
  storageFailure,
  UnavailableError,
} from "@hearth/errors";
import { ErrorInfoSchema } from "@hearth/proto/google/rpc";
import { describe, expect, it } from "@jest/globals";
import fc from "fast-check";

import { decodeRetryInfo, encodeRetryInfo } from "./error-details.ts";
import { abortReason, fromConnectError, httpStatusOf, toConnectError } from "./error-mapping.ts";

/** An example of a `DomainError` subclass that a service might define. */
class BlockNotFoundError extends DomainError {
  readonly code = Code.NotFound;
}

describe("toConnectError", () => {
  it.each([
    { error: new InvalidArgumentError("bad name"), code: Code.InvalidArgument, message: "bad name" },
    { error: new BlockNotFoundError("no block"), code: Code.NotFound, message: "no block" },
    { error: new ConnectError("too long", Code.OutOfRange), code: Code.OutOfRange, message: "too long" },
    { error: new TypeError("secret"), code: Code.Internal, message: "internal error" },
    { error: "secret", code: Code.Internal, message: "internal error" },
    { error: undefined, code: Code.Internal, message: "internal error" },
  ])("maps $error to code $code", ({ error, code, message }) => {
    expect(toConnectError(error)).toMatchObject({ code, rawMessage: message });
  });

  it("keeps the original error as the cause", () => {
    const error = new TypeError("secret");
    expect(toConnectError(error).cause).toBe(error);
  });

  it.each([
    { retryAfterMs: 0, header: "1" },
    { retryAfterMs: 999, header: "1" },
    { retryAfterMs: 1001, header: "2" },
  ])("sets Retry-After to $header s for $retryAfterMs ms", ({ retryAfterMs, header }) => {
    const mapped = toConnectError(new UnavailableError("later", { retryAfterMs }));
    expect(mapped.metadata.get("retry-after")).toBe(header);
    expect(fromConnectError(mapped)).toMatchObject({ name: "UnavailableError", retryAfterMs });
  });
});

describe("a rejection", () => {
  const overWire = (error: ConnectError): DomainError =>
    fromConnectError(errorFromJson(errorToJson(error, undefined), undefined, new ConnectError("unreadable")));

  it("survives a call between processes, where it marks a failure of the bucket", () => {
    const stated = storageFailure({ problem: "no bucket", setting: "-a.flag", remedy: "create it" });
    const received = overWire(toConnectError(new UnavailableError(stated)));
    expect(received.rejection).toEqual(stated);
    expect(isStorageFailure(received)).toBe(true);
    expect(isStorageFailure(overWire(toConnectError(new UnavailableError("object storage failed"))))).toBe(
      false,
    );
  });

  it.each([
    { domain: "proxy.example", reason: "RATE_LIMITED" },
    { domain: "hearth", reason: "FROM_A_LATER_RELEASE" },
  ])("is not read from $reason in the domain $domain", (value) => {
    const error = new ConnectError("no", Code.Unavailable, undefined, [{ desc: ErrorInfoSchema, value }]);
    expect(overWire(error)).toMatchObject({ message: "no", rejection: undefined });
  });
});

describe("fromConnectError", () => {
  it.each([
    { code: Code.Canceled, type: CanceledError },
    { code: Code.NotFound, type: NotFoundError },
    { code: Code.ResourceExhausted, type: ResourceExhaustedError },
    { code: Code.DataLoss, type: DataLossError },
    { code: Code.Aborted, type: RemoteError },
    { code: Code.Unknown, type: RemoteError },
  ])("maps code $code to its class", ({ code, type }) => {
    const error = fromConnectError(new ConnectError("text", code));
    expect(error).toBeInstanceOf(type);
    expect(error).toMatchObject({ code, message: "text", retryAfterMs: undefined });
  });

  it("reads the retry delay from the header if there is no detail", () => {
    const error = new ConnectError("busy", Code.ResourceExhausted, { "retry-after": "3" });
    expect(fromConnectError(error).retryAfterMs).toBe(3000);
  });

  it.each(["soon", "-1", "", "99999999999999999999"])(
    "ignores an invalid Retry-After header: %j",
    (value) => {
      const error = new ConnectError("busy", Code.ResourceExhausted, { "retry-after": value });
      expect(fromConnectError(error).retryAfterMs).toBeUndefined();
    },
  );

  it("preserves every code in a round trip", () => {
    const codes = Object.values(Code).filter((code): code is Code => typeof code === "number");
    for (const code of codes) {
      expect(toConnectError(fromConnectError(new ConnectError("x", code))).code).toBe(code);
      expect(httpStatusOf(code)).toBeGreaterThanOrEqual(400);
    }
  });
});

describe("RetryInfo", () => {
  it("round-trips", () => {
    fc.assert(
      fc.property(fc.nat(2 ** 40), (delayMs) => {
        expect(decodeRetryInfo(encodeRetryInfo(delayMs))).toBe(delayMs);
      }),
    );
  });

  it("decodes corrupt bytes to undefined, and never throws", () => {
    fc.assert(
      fc.property(fc.uint8Array(), (bytes) => {
        const delayMs = decodeRetryInfo(bytes);
        expect(delayMs === undefined || typeof delayMs === "number").toBe(true);
      }),
    );
    expect(decodeRetryInfo(Uint8Array.of(10, 200))).toBeUndefined();
  });
});

it.each([
  { cause: "a disconnect", reason: undefined, want: Code.Canceled },
  {
    cause: "a deadline",
    reason: new ConnectError("late", Code.DeadlineExceeded),
    want: Code.DeadlineExceeded,
  },
  { cause: "a shutdown", reason: new UnavailableError("closing"), want: Code.Unavailable },
  {
    cause: "a client that resets its stream with an error",
    reason: new ConnectError("http/2 stream closed with error code INTERNAL_ERROR (0x2)", Code.Internal),
    want: Code.Canceled,
  },
])("gives the right code for $cause", ({ reason, want }) => {
  expect(abortReason(AbortSignal.abort(reason)).code).toBe(want);
});
