// Computes for a few seconds while the SDK pushes its profiles: profiled-program.cjs URL TENANT
const Pyroscope = require("@pyroscope/nodejs");

const [serverAddress, tenantID] = process.argv.slice(2);
Pyroscope.init({ appName: "sdk", serverAddress, tenantID, flushIntervalMs: 1000 });
Pyroscope.start();

function fibonacci(n) {
  return n < 2 ? n : fibonacci(n - 1) + fibonacci(n - 2);
}

const work = setInterval(() => fibonacci(33), 200);
setTimeout(() => {
  clearInterval(work);
  void Pyroscope.stop();
}, 3000);
