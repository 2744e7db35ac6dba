// Preloaded into a test server and its worker threads, to move their wall clock to the date that
// the browser shows. The clock keeps running, because leases and rate limits depend on it.
const shiftMs = Number(process.env["CLOCK_SHIFT_MS"]);
const realNow = Date.now;
Date.now = () => realNow() + shiftMs;
