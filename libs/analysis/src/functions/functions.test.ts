import { describe, expect, it } from "@jest/globals";

import { analyzeProfile, type WeightedCallTree, parseFunctionName } from "../index.ts";
import { CallTreeBuilder } from "../../test/call-tree-builder.ts";

function treeOf(stacks: Readonly<Record<string, number>>): WeightedCallTree {
  const builder = new CallTreeBuilder();
  for (const [stack, value] of Object.entries(stacks)) builder.addStack(stack.split(";"), value);
  return builder.build();
}

describe("parseFunctionName", () => {
  it.each([
    ["github.com/go-chi/chi/v5.(*Mux).ServeHTTP", "github.com/go-chi/chi/v5", "chi.(*Mux).ServeHTTP"],
    ["gopkg.in/yaml%2ev3.Unmarshal", "gopkg.in/yaml.v3", "yaml.Unmarshal"],
    ["slices.SortFunc[go.shape.[]net/url.URL]", "slices", "slices.SortFunc[...]"],
    ["time.Time.Add", "time", "time.Time.Add"],
    ["java/util/HashMap.get_[j]", "java.util", "HashMap.get"],
    ["shop.app.Work$$Lambda_.run", "shop.app", "Work$$Lambda_.run"],
    ["void Main.main(java.lang.String[])", "", "Main.main"],
    ["void shop.Cart.<init>()", "shop", "Cart.<init>"],
    ["byte[] java.util.Arrays.copyOf(byte[], int)", "java.util", "Arrays.copyOf"],
    ["java.util.List com.acme.Shop$Cart.items(long)", "com.acme", "Shop$Cart.items"],
    ["python3.11!0x52b7d1", "python3.11", "python3.11!0x52b7d1"],
    ["libjvm.so.Matcher::match_tree", "Matcher", "Matcher::match_tree"],
    ["./node_modules/@scope/lib/index.js:measure:47", "@scope/lib", "measure"],
    ["node:net:Socket.connect:1202", "node:net", "Socket.connect"],
    ["JS:~Module._extensions..js node:internal/loader:1604:37", "node:internal", "Module._extensions..js"],
    ["<module> (json/encoder.py:200)", "json", "<module> encoder.py"],
    ["app/models/till.rb block in total", "app/models", "block in total"],
    ["call - /usr/lib/gems/3.1.0/gems/rack-3.0/lib/rack.rb:12", "rack-3.0", "call"],
    ["<alloc::vec::Vec<T> as core::ops::Drop>::drop::h0123456789abcdef", "alloc", "Vec::drop"],
    ["<F as core::future::Future>::poll", "core", "Future::poll"],
    ["void std::map<int, std::less<int> >::operator[](int const&)", "std", "map::operator[]"],
    ["System.Threading!ThreadPoolWorkQueue.Dispatch", "System.Threading", "ThreadPoolWorkQueue.Dispatch"],
    ["Shop.Orders.Store.Save(System.String)", "Shop.Orders", "Store.Save"],
    ["|lm:Shop |ns:Shop.Orders |ct:Store |cg: |fn:Save |fg: |sg:()", "Shop.Orders", "Store.Save"],
    ["free_bulk.part.0", "", "free_bulk.part.0"],
    ["", "", ""],
  ])("reads %s", (name, pkg, short) => {
    expect(parseFunctionName(name)).toMatchObject({ package: pkg, short });
  });

  it.each([
    ["shop/main.go", "go"],
    ["shop/main.c", "plain"],
  ])("reads main.cold in %s as %s", (file, syntax) => {
    expect(parseFunctionName("main.cold", file).syntax).toBe(syntax);
  });

  it("orders the forms from longest to shortest", () => {
    expect(parseFunctionName("shop/pricing.(*Engine).Quote.func1").forms).toEqual([
      "shop/pricing.(*Engine).Quote.func1",
      "pricing.(*Engine).Quote.func1",
      "(*Engine).Quote.func1",
      "Quote.func1",
    ]);
  });

  it("shortens a frame without symbols to its binary", () => {
    expect(parseFunctionName("python3.11!0x52b7d1").forms).toEqual(["python3.11!0x52b7d1", "python3.11"]);
  });
});

// The totals themselves are compared with a model in
// test/integration/downsampling/function-totals.ts.
describe("analyzeProfile", () => {
  const tree = treeOf({ "a;big": 100, "a;b;c": 3, "a;b;d": 2, "a;b;e": 1 });

  it("spends the node limit on the focused stacks, and keeps the totals whole", () => {
    expect(analyzeProfile(tree, { focus: ["a", "b"], maxNodes: 3 })).toMatchObject({
      total: 106,
      graph: { names: ["total", "other", "a", "b", "c"], name: [0, 2, 3, 4, 1], self: [0, 0, 0, 3, 3] },
    });
  });

  it("keeps the largest self values and the largest totals in a limited list", () => {
    expect(analyzeProfile(tree, { maxRows: 2 })).toMatchObject({
      functionCount: 6,
      functions: [{ name: "big" }, { name: "a" }],
    });
  });

  it("lists a stack without own code under the function that its thread runs", () => {
    const stacks = {
      "runtime.goexit;runtime.main;main.main": 5,
      "runtime.goexit;runtime.gcBgMarkWorker;runtime.gcDrain": 3,
      "runtime.goexit;runtime.bgsweep;runtime.sweepone": 2,
    };
    const { calls } = analyzeProfile(treeOf(stacks), { prefixes: ["main."] });
    expect(calls.map(({ caller, callee }) => caller || callee)).toEqual([
      "main.main",
      "runtime.gcBgMarkWorker",
      "runtime.bgsweep",
    ]);
  });

  it.each([
    ["main.f;github.com/aws/sdk/service/s3.Put;encoding/xml.Marshal;runtime.mallocgc", "github.com/aws/sdk"],
    ["r.io/web.Serve;main.f;encoding/json.Marshal;reflect.ValueOf", "encoding/json"],
    ["r.io/web.Serve;main.f;runtime.mallocgc", "(your code)"],
    ["runtime.gcBgMarkWorker;runtime.gcDrain", "(runtime)"],
    ["com/acme/A.f;com/fasterxml/jackson/core/Parser.next", "com.fasterxml.jackson"],
    ["a.js:f;node_modules/web/a.js:send;node_modules/@a/etag/lib/b.js:hash", "@a/etag"],
    ["/a.py:f;lib/python3/difflib.py:ratio", "difflib"],
  ])("counts %s toward the library %s", (stack, name) => {
    const { libraries } = analyzeProfile(treeOf({ [stack]: 3 }), { prefixes: ["main.", "com.acme."] });
    expect(libraries).toMatchObject([{ name, value: 3 }]);
  });

  it("handles stacks that are deeper than the JavaScript stack", () => {
    expect(analyzeProfile(treeOf({ [`${"a;".repeat(15_000)}a`]: 1 })).functions).toMatchObject([
      { total: 1 },
    ]);
  });
});
