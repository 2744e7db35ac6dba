const Pyroscope = require("@pyroscope/nodejs");

function cpuMicros() {
  const { user, system } = process.threadCpuUsage();
  return user + system;
}

function burn() {
  const endMicros = cpuMicros() + 3_000_000;
  let state = 1;
  while (cpuMicros() < endMicros) {
    for (let i = 0; i < 5_000_000; i++) state = (state * 31 + (state >> 7)) | 0;
  }
  return state;
}

function main() {
  const startMs = Date.now();
  burn();
  process.stdout.write(`burn took ${Date.now() - startMs} ms\n`);
}

Pyroscope.init({
  appName: process.env.SERVICE,
  serverAddress: process.env.SERVER_URL,
  tags: { region: "eu" },
  wall: { collectCpuTime: true },
});
Pyroscope.start();
Pyroscope.wrapWithLabels({ task: "checkout" }, main);
void Pyroscope.stop();
