// Preloaded into the server. Its wall clock starts at CLOCK_START_MS, and each SIGUSR2 sets it to
// the next multiple of CLOCK_STEP_MS, so that it doesn't run ahead of the profiles in a long run.
const realNow = Date.now;
let stepStartMs = Number(process.env["CLOCK_START_MS"]);
let shiftMs = stepStartMs - realNow();
Date.now = () => realNow() + shiftMs;
process.on("SIGUSR2", () => {
  stepStartMs += Number(process.env["CLOCK_STEP_MS"]);
  shiftMs = stepStartMs - realNow();
});
