import { expect, it } from "@jest/globals";

import {
  DataLossError,
  DeadlineExceededError,
  FailedPreconditionError,
  failureClassOf,
  InvalidArgumentError,
  MemoryLimitError,
  ResourceExhaustedError,
  UnavailableError,
} from "./index.ts";

const use = { usedBytes: 2, limitBytes: 1 };

function failedAllocation(): unknown {
  try {
    return new ArrayBuffer(2 ** 52);
  } catch (error) {
    return error;
  }
}

it.each([
  ["an outage", "transient", new UnavailableError("")],
  ["a timeout", "transient", new DeadlineExceededError("")],
  ["a wrong state of the system", "transient", new FailedPreconditionError("")],
  ["a full disk", "transient", Object.assign(new Error("write"), { code: "ENOSPC" })],
  ["a rejection while memory is short", "transient", new MemoryLimitError(use)],
  ["a fixed limit", "too_large", new ResourceExhaustedError("")],
  [
    "a wrapped class",
    "too_large",
    new UnavailableError("", { cause: new MemoryLimitError(use, "too_large") }),
  ],
  ["a failed allocation in a decoder", "too_large", new DataLossError("", { cause: failedAllocation() })],
  ["corruption", "bad_input", new DataLossError("", { cause: new RangeError("offset") })],
  ["an invalid file", "bad_input", new InvalidArgumentError("")],
  ["a defect", "bad_input", new TypeError("undefined")],
])("classifies %s as %s", (_, want, error) => {
  expect(failureClassOf(error)).toBe(want);
});
