import { systemClock } from "@hearth/runtime";

const startMs = systemClock.monotonicMs();

export function step<T>(name: string, action: () => Promise<T>): Promise<T> {
  say(`${((systemClock.monotonicMs() - startMs) / 1000).toFixed(0).padStart(4)} s  ${name}`);
  return action();
}

export function say(line: string): void {
  process.stdout.write(`${line}\n`);
}
