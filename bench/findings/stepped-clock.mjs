// Preloaded into the server. Each SIGUSR2 moves its wall clock ahead by the monitor's interval.
const realNow = Date.now;
let shiftMs = 0;
Date.now = () => realNow() + shiftMs;
process.on("SIGUSR2", () => {
  shiftMs += 5 * 60_000;
});
