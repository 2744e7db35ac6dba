// Preloaded into the server. Its wall clock starts CLOCK_SHIFT_MS away from the real one, and each
// SIGUSR2 moves it ahead by CLOCK_STEP_MS.
const realNow = Date.now;
let shiftMs = Number(process.env["CLOCK_SHIFT_MS"]);
Date.now = () => realNow() + shiftMs;
process.on("SIGUSR2", () => {
  shiftMs += Number(process.env["CLOCK_STEP_MS"]);
});
