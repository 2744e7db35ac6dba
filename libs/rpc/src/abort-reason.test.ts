import { Code, ConnectError } from "@connectrpc/connect";
import { expect, it } from "@jest/globals";
import { UnavailableError } from "@hearth/errors";

import { abortReason } from "./abort-reason.ts";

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
