// This tiny shop sends its profiles to Hearth. Every version after 1.0.0 has a performance bug.
import { setTimeout as sleep } from "node:timers/promises";

import Pyroscope from "@pyroscope/nodejs";

const version = process.env.APP_VERSION ?? "1.0.0";
const orderCount = Number(process.env.ORDERS ?? 1000);

const catalog = Array.from({ length: 50_000 }, (_, i) => ({
  name: `product-${i}`,
  cents: (i * 7919) % 10_000,
}));
const prices = new Map(catalog.map(({ name, cents }) => [name, cents]));

Pyroscope.init({
  appName: "shop-node",
  serverAddress: process.env.PYROSCOPE_SERVER_ADDRESS ?? "http://localhost:4040",
  // A server with authentication needs a token as the password, and any user name.
  basicAuthUser: process.env.PYROSCOPE_BASIC_AUTH_USER,
  basicAuthPassword: process.env.PYROSCOPE_BASIC_AUTH_PASSWORD,
  // Hearth recognizes releases by this label.
  tags: { version },
  // By default, the SDK measures no CPU time, and uploads only once a minute.
  wall: { collectCpuTime: true },
  flushIntervalMs: 10_000,
  // With the source maps in this folder, TypeScript and bundles show their own files and lines.
  sourceMapper: await Pyroscope.SourceMapper.create([import.meta.dirname]),
});
Pyroscope.start();

const start = process.cpuUsage();
for (let order = 0; order < orderCount; order++) {
  // This label applies only to the samples that are taken during the call.
  Pyroscope.wrapWithLabels({ channel: order % 2 === 0 ? "web" : "app" }, handleOrder);
  await sleep(50);
}
// You can compare the flame graph with what the operating system has counted.
const { user, system } = process.cpuUsage(start);
console.log(`${orderCount} orders used ${Math.round((user + system) / 1000)} ms of CPU time`);

// Upload the last seconds too.
await Pyroscope.stop();

function handleOrder() {
  const cart = catalog.slice(-100);
  const total = priceCart(cart);
  return { total, recommended: recommend(total / cart.length) };
}

function priceCart(cart) {
  let total = 0;
  for (const { name } of cart) total += version === "1.0.0" ? prices.get(name) : scanForPrice(name);
  return total;
}

/** This is the bug: it searches the whole catalog instead of using the map. */
function scanForPrice(name) {
  return catalog.find((product) => product.name === name).cents;
}

/** Returns the products whose prices are closest to the given one. */
function recommend(cents) {
  const distance = (product) => Math.abs(product.cents - cents);
  return catalog.toSorted((a, b) => distance(a) - distance(b)).slice(0, 5);
}
