// Preloaded into a test server and its threads. The wall clock is ahead by the milliseconds in a
// file, which a test can change at any time. As after a sleep, the monotonic clock is unaffected.
import { readFileSync } from "node:fs";

const realNow = Date.now;
Date.now = () => realNow() + Number(readFileSync(process.env["CLOCK_FILE"], "utf8"));
