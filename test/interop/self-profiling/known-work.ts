/** Tasks whose costs are known, for a worker thread. */
import { workerTask } from "@hearth/worker-pool";

const EIGHT_KIB = Array.from({ length: 1024 }, () => 0.5);
const kept: unknown[] = [];

/** Spends three quarters of its CPU time in `heavy`, and the rest in `light`. */
export const burn = workerTask((durationMs: number) => {
  const endMs = performance.now() + durationMs;
  let sum = 0;
  while (performance.now() < endMs) sum += heavy() + light();
  return sum;
});

/** Allocates 64 MiB in `keep` and holds on to them, and throws away four times as much. */
export const allocate = workerTask(() => {
  keep();
  discard();
});

export const nothing = workerTask(() => undefined);

function heavy(): number {
  return spin(3_000_000);
}

function light(): number {
  return spin(1_000_000);
}

function spin(count: number): number {
  let state = 1;
  for (let i = 0; i < count; i++) state = Math.imul(state, 31) ^ i;
  return state;
}

// V8 charges the allocations of an inlined function to its caller, so each function has its loop.
function keep(): void {
  for (let i = 0; i < 8192; i++) kept.push(EIGHT_KIB.slice());
}

function discard(): void {
  for (let i = 0; i < 4 * 8192; i++) kept[0] = EIGHT_KIB.slice();
}
