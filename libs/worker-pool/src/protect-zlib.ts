import { syncBuiltinESMExports } from "node:module";
import zlib from "node:zlib";

import { withoutTermination } from "./progress.ts";

/**
 * Keeps this thread from being terminated during a synchronous call of `node:zlib`. If that happens
 * between the creation of a stream and its initialization, Node 24 aborts the whole process with
 * "close before init". We wrap the module itself, so that no caller or dependency can forget it.
 * Only a function that was stored in a variable before this call stays unprotected.
 */
export function protectZlib(): void {
  for (const [name, call] of Object.entries(zlib)) {
    if (!/^create|Sync$/u.test(name) || typeof call !== "function") continue;
    const protectedCall = (...args: unknown[]): unknown =>
      withoutTermination(() => Reflect.apply(call, zlib, args));
    // Some functions of Node 26 are read-only, so an assignment would throw.
    Object.defineProperty(zlib, name, { value: protectedCall });
  }
  syncBuiltinESMExports();
}
