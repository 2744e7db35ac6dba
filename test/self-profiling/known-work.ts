/** Tasks whose costs are known, for a worker thread. */
import { workerTask } from "@hearth/worker-pool";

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
  for (let i = 0; i < 8192; i++) {
    kept.push(keep());
    for (let round = 0; round < 4; round++) kept[0] = discard();
  }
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

function keep(): number[] {
  return new Array<number>(1024);
}

function discard(): number[] {
  return new Array<number>(1024);
}
