// Handles a fixed number of orders. The variable VARIANT plants a regression: "audit" adds a
// function that takes about a fifth more time, and "double" makes everything twice as slow.
const variant = process.env["VARIANT"];
const orderCount = Number(process.argv[2] ?? 5000);
const request = JSON.stringify(
  Array.from({ length: 200 }, (_, i) => ({ sku: `sku-${(i * 7919) % 1000}`, cents: (i * 31) % 977 })),
);

function parse(body) {
  return JSON.parse(body);
}

function rank(items) {
  return items.sort((a, b) => (a.sku < b.sku ? -1 : 1));
}

function receipt(items) {
  return items.map(({ sku, cents }) => `${sku} ${(cents / 100).toFixed(2)}`).join("\n");
}

/** Repeats the work of an order. Every fifth order gets one, which adds 20% on any machine. */
function audit(body) {
  const items = JSON.parse(body).sort((a, b) => (a.sku < b.sku ? -1 : 1));
  return items.map(({ sku, cents }) => `${sku} ${(cents / 100).toFixed(2)}`).join("\n");
}

let length = 0;
for (let order = 0; order < orderCount; order++) {
  for (let round = variant === "double" ? 2 : 1; round > 0; round--)
    length += receipt(rank(parse(request))).length;
  if (variant === "audit" && order % 5 === 0) length += audit(request).length;
}
process.stdout.write(`printed ${length} characters\n`);
