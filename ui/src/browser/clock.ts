// This is the only module of the UI that reads the clock or starts timers.

/** When this tab was opened. The random fraction breaks ties between tabs. */
export const openedAtMs = Date.now() + Math.random();

export function nowMs(): number {
  return Date.now();
}

/** Returns a time that never jumps, for measuring durations. */
export function monotonicMs(): number {
  return performance.now();
}

/** Calls `action` once after the delay. Returns a function that cancels the call. */
export function after(delayMs: number, action: () => void): () => void {
  const timer = setTimeout(action, delayMs);
  return () => clearTimeout(timer);
}

/** Calls `action` repeatedly while the page is visible. Returns a function that stops the calls. */
export function every(intervalMs: number, action: () => void): () => void {
  const timer = setInterval(() => {
    if (!document.hidden) action();
  }, intervalMs);
  return () => clearInterval(timer);
}
