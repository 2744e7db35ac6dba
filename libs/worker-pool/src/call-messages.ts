import type { Failure } from "./failure.ts";

/** A message from a `Thread` to `serveCalls`. */
export type ToThread<Input> =
  | { readonly type: "start"; readonly progress: SharedArrayBuffer; readonly meter: Int32Array }
  | { readonly type: "call"; readonly id: number; readonly input: Input }
  | { readonly type: "cancel"; readonly id: number; readonly reason: Failure };

/** A thread's response to a call. Its `id` identifies the call being answered. */
export type FromThread<Output> =
  | { readonly type: "result"; readonly id: number; readonly output: Output }
  | { readonly type: "failure"; readonly id: number; readonly failure: Failure };
