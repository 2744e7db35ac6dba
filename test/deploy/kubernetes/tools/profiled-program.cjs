// Computes for a few seconds and lets the SDK push the profile: profiled-program.cjs URL TENANT
const Pyroscope = require("@pyroscope/nodejs");

const [serverAddress, tenantID] = process.argv.slice(2);
// The SDK crashes if it is stopped while a push is due, so we let it push only when it stops.
Pyroscope.init({ appName: "sdk", serverAddress, tenantID, flushIntervalMs: 600_000 });
Pyroscope.start();

function fibonacci(n) {
  return n < 2 ? n : fibonacci(n - 1) + fibonacci(n - 2);
}

const work = setInterval(() => fibonacci(33), 200);
setTimeout(() => {
  clearInterval(work);
  void Pyroscope.stop();
}, 3000);
