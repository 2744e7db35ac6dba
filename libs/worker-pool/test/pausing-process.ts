/*
 * Lets V8 optimize a function, leaves garbage, and has it collected in the way that the first
 * argument names. It prints what has survived. Run it with `--allow-natives-syntax`.
 */
import { setImmediate } from "node:timers/promises";
import { runInThisContext } from "node:vm";
import { systemClock } from "@hearth/runtime";

import { collectIfGrown, collectWhenGrown } from "../src/memory/process-memory.ts";

/** Like the classes on our data path, it has no instance between tasks. */
class Sum {
  total = 0;
}

function task(count: number): Sum {
  const sum = new Sum();
  for (let i = 0; i < count; i++) sum.total += i;
  return sum;
}

function askV8(name: string): unknown {
  return (runInThisContext(`(target) => %${name}(target)`) as (target: unknown) => unknown)(task);
}

askV8("PrepareFunctionForOptimization");
for (let i = 0; i < 20; i++) task(3);
askV8("OptimizeFunctionOnNextCall");
task(3);
const garbage = new WeakRef(Array.from({ length: 2 ** 21 }).fill(1));
await setImmediate();

// A pending measurement of the heap does not keep a process alive.
process.stdin.resume();
if (process.argv[2] === "forced") collectIfGrown();
else {
  let sleepCount = 0;
  const sleep = async (): Promise<void> => {
    if (++sleepCount > 1) throw new Error("one round is enough");
  };
  await collectWhenGrown({ ...systemClock, sleep }).catch(() => {});
}
process.stdin.destroy();
process.stdout.write(
  JSON.stringify({ code: askV8("ActiveTierIsTurbofan"), garbage: garbage.deref() !== undefined }),
);
