// Node.js loads this before the program. The SDK keeps its default of one upload per minute.
const { rmSync } = require("node:fs");
const { createServer } = require("node:http");
const Pyroscope = require("@pyroscope/nodejs");

Pyroscope.init({ appName: "app", tags: { pod: process.env.POD }, wall: { collectCpuTime: true } });
Pyroscope.start();

// The recorder asks here for the size of the live heap, which V8 knows only after a collection.
const socket = `${process.env.POD}.sock`;
rmSync(socket, { force: true });
createServer((request, response) => {
  gc();
  response.end(String(process.memoryUsage().heapUsed));
}).listen(socket);
