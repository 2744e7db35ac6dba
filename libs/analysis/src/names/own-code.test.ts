import { describe, expect, it } from "@jest/globals";

import { analyzeProfile, codePrefixesOf, parseFunctionName, type ProfileAnalysis } from "../index.ts";
import { type Stacks, treeOf } from "../../test/stack-trees.ts";

function originsOf(stack: string, prefixes: readonly string[] = []): string | undefined {
  return analyzeProfile(treeOf({ [stack]: 1 }), { prefixes })
    .graph?.owners.slice(2)
    .join(" ");
}

function guessOf(stacks: Stacks, prefixes: readonly string[] = []): readonly string[] {
  return analyzeProfile(treeOf(stacks), { prefixes }).ownCode.inferredPrefixes;
}

/** Spreads a value evenly over calls from a stack to `count` standard packages. */
function working(stack: string, value: number, count: number): Stacks {
  return Object.fromEntries(
    Array.from({ length: count }, (_, i) => [`${stack};java/p${i}/A.f`, value / count]),
  );
}

describe("the origins of Go packages", () => {
  const CACHE = "/go/pkg/mod/github.com";

  it("follow from a package's own files, and not from those that were inlined into it", () => {
    const inlined = `${CACHE}/rare/lib@v1.0.0/do.go`;
    const stack = `main.main@@/app/main.go;main.run@@${inlined};a.io/shop.Buy@@/app/buy.go;a.io/shop.Pay@@${inlined}`;
    expect(originsOf(`${stack};github.com/rare/lib.Do@@${inlined}`)).toBe("own own own own library");
  });

  it("are the same for all versions of an installed program", () => {
    const stack = [
      `main.main@@${CACHE}/acme/shop/v4@v4.2.0/main.go`,
      `github.com/acme/shop/v5/cart.Buy@@${CACHE}/acme/shop/v5@v5.0.0/cart/buy.go`,
      `github.com/acme/shopping.Do@@${CACHE}/acme/shopping@v1.0.0/do.go`,
    ];
    expect(originsOf(stack.join(";"))).toBe("own own library");
  });

  it.each([
    ["github.com/acme/shop/v4/", "github.com/acme/shop/v5/cart.Buy", "own"],
    ["github.com/acme/shop/cart.", "github.com/acme/shop/v2/cart.Buy", "own"],
    ["gopkg.in/yaml.v2.", "gopkg.in/yaml%2ev3.Marshal", "own"],
    ["github.com/acme/shop/api/v2.", "github.com/acme/shop/api/v3.List", "library"],
  ])("with the prefix %s make %s %s code", (prefix, name, owner) => {
    expect(originsOf(`a.io/b.Run;${name}`, ["a.io/", prefix])).toBe(`own ${owner}`);
  });
});

describe("the origins in a single stack", () => {
  const GO =
    "net/http.serve;github.com/gin-gonic/gin.Next;github.com/acme/shop.Buy;github.com/rare/lib.Do;runtime.memmove";
  const NODE = "node:events:emit:1;/app/node_modules/koa/a.js:next:1;/app/shop.js:buy:1;:parse:0";

  it.each<[string, string[], string]>([
    [GO, [], "standard library own library runtime"],
    [GO, ["github.com/rare/"], "standard library library own runtime"],
    [GO, ["com.elsewhere."], "standard library own library runtime"],
    [NODE, [], "standard library own runtime"],
    [NODE, ["/app/"], "standard library own runtime"],
    [
      "java/lang/Thread.run;io/netty/Loop.run;com/acme/Shop.buy;org/rare/Lib.run;Heap::allocate",
      [],
      "standard library own library runtime",
    ],
    [
      "main@@/src/a.cpp;shop::Ledger::sum@@/src/b.h;absl::StrCat@@/src/absl/c.cc;rare::run;qsort_r@@./stdlib/./stdlib/msort.c",
      [],
      "own own library library runtime",
    ],
    ["com/acme/Shop.buy;org/rare/Lib.run", ["org.rare"], "library own"],
    ["run (threading.py:1);get (django/views.py:1);buy (shop/views.py:1)", [], "standard library own"],
    [
      "std::rt::start;tokio::task::poll;shop::buy;rare::run;malloc",
      [],
      "standard library own library runtime",
    ],
    [
      "System.Threading!Thread.Run;Microsoft.AspNetCore!Host.Run;Shop.Web!Cart.Buy",
      [],
      "standard library own",
    ],
    ["_start;main;entry_SYSCALL_64;schedule", [], "runtime own runtime runtime"],
    // The following stacks are in the form that the OpenTelemetry eBPF profiler sends.
    [
      "libjvm.so!0x82;StubRoutines (1) [call_stub];void Main.burn();void java.lang.Thread.start()",
      [],
      "runtime runtime own standard",
    ],
    ["void com.acme.Shop.buy(int);int org.rare.Lib.run()", [], "own library"],
    ["void com.acme.Shop.buy(int);int org.rare.Lib.run()", ["org.rare."], "library own"],
    ["python3.11!0x62;libc.so.6!0x27;burn;python3.12!0x5c", [], "runtime runtime own runtime"],
    ["node!0xbb;V8::EntryFrame;burn;unknown!0x21", [], "runtime runtime own runtime"],
    ["node-exporter!0x3e;libz.so.1!0x44;linux-vdso.1.so!0x9", [], "own library runtime"],
  ])("of %s with the prefixes %j", (stack, prefixes, owners) => {
    expect(originsOf(stack, prefixes)).toBe(owners);
  });
});

describe("files", () => {
  it.each([
    [":Node.js:0;:Garbage Collection:0", "runtime runtime"],
    ["./bin/www:start:1;./node_modules/@rare/web/a.js:use:1;./a.js:f:1", "own library own"],
    [
      "<module>@@/opt/venv/bin/serve;run@@/opt/conda/lib/python3.12/threading.py;get@@/usr/lib/python3/dist-packages/rare/a.py;buy@@/app/queue.py;root@@<template>",
      "library standard library own standard",
    ],
    ["get@@/v/site-packages/django/a.py;buy@@/v/site-packages/shop/a.py", "library own"],
    ["call@@/usr/lib/ruby/gems/3.1.0/gems/rare-1.0/a.rb;buy@@app/a.rb", "library own"],
    ["Kernel::handle@@/www/vendor/rare/web/K.php;Cart::buy@@/www/src/Cart.php", "library own"],
    ["r.io/web.Serve@@r.io/web@v1.2.3/a.go;a.io/x.F@@a.io/x/a.go;b.io/y.G@@b.io/y/a.go", "library own own"],
    [
      "net/http.serve@@/usr/local/go/src/net/http/server.go;r.io/web.Serve@@/go/pkg/mod/r.io/web@v1.2.3/a.go;a.io/x.F@@/src/x/a.go;r.io/db.Get@@/src/vendor/r.io/db/a.go",
      "standard library own library",
    ],
    [
      "main.main@@a.io/x@v1.0.0/main.go;a.io/x/y.F@@a.io/x@v1.0.0/y/a.go;r.io/db.Get@@r.io/db@v1.0.0/a.go",
      "own own library",
    ],
    ["github.com/google/shop.F@@/src/a.go;github.com/google/shop.T.G@@<autogenerated>", "own own"],
    [
      "rare::serve@@/root/.cargo/registry/src/rare-1.0/a.rs;shop::buy@@src/a.rs;till::pay@@till/a.rs",
      "library own own",
    ],
  ])("decide the origins of %s", (stack, owners) => {
    expect(originsOf(stack)).toBe(owners);
  });

  it("yield folders as the guess", () => {
    const stack =
      "a@@/app/shop/a.py;b@@/app/cart/b.py;c@@/app/.venv/lib/site-packages/rare/c.py;d@@/libs/x/d.py";
    expect(analyzeProfile(treeOf({ [stack]: 1 })).ownCode).toEqual({
      prefixes: [],
      inferredPrefixes: ["/app/", "/libs/x/"],
      rule: "files",
    });
  });

  it("reveal an unknown framework by its position, if the profiler shortened the paths", () => {
    const served = "serve (rare/web.py:1);buy (shop/views.py:1)";
    const stacks = {
      [served]: 1,
      [`${served};dumps (json/encoder.py:1)`]: 1,
      [`${served};pay (till/a.py:1)`]: 1,
    };
    expect(guessOf(stacks)).toEqual(["shop/", "till/"]);
  });
});

describe("prefixes", () => {
  const PYTHON =
    "get@@/app/.venv/lib/python3.11/site-packages/rare/a.py;main@@/app/main.py;buy@@/app/shop/a.py";
  const NODE =
    "./node_modules/rare/a.js:get:1@@/app/node_modules/rare/a.js;./a.js:f:1@@/app/a.js;./lib/b.js:g:1@@/app/lib/b.js";

  it.each([
    [PYTHON, ["/app/"], "library own own"],
    [PYTHON, ["/app/shop/"], "library library own"],
    [PYTHON, ["rare/"], "own library library"],
    [PYTHON, ["+site-packages/rare/"], "own own own"],
    [PYTHON, ["+/app/.venv/lib/python3.12/site-packages/rare/"], "own own own"],
    [PYTHON, ["-/app/main.py"], "library library own"],
    [PYTHON, ["-/app/", "+/app/shop/"], "library library own"],
    [PYTHON, ["/app/", "-/app/shop/"], "library own library"],
    [PYTHON, ["+", "-", "/elsewhere/"], "library own own"],
    [NODE, ["/app/lib/"], "library library own"],
    [NODE, ["./lib/"], "library library own"],
    [NODE, ["/app/"], "library own own"],
    ["a@@/srv/releases/20260202/a.py;b@@/opt/b.py", ["/srv/releases/20260101/"], "own library"],
    ["a.io/x.F@@/src/x/a.go;a.io/y.G@@/src/y/a.go", ["/src/y/"], "library own"],
    ["com/acme/A.f;org/rare/B.g", ["+org/rare/"], "own own"],
    ["com/acme/A.f;org/rare/B.g", ["-com.acme."], "library own"],
    ["com/acme/A.f;com/acme/gen/B.g", ["-com.acme.gen."], "own library"],
  ])("turn %s with %j into %s", (stack, prefixes, owners) => {
    expect(originsOf(stack, prefixes)).toBe(owners);
  });

  it.each([
    PYTHON,
    NODE,
    "a.io/x.F@@a.io/x@v1.0.0/a.go;main.f@@main.go",
    "com/acme/A.f;org/rare/B.g",
    "Shop.Web!A.F;Rare.Db!B.G",
  ])("that are offered for a function in %s flip its origin", (stack) => {
    const originOf = (name: string, prefix: string): string | undefined =>
      analyzeProfile(treeOf({ [stack]: 1 }), { prefixes: [prefix] }).functions.find(
        (row) => row.name === name,
      )?.owner;
    for (const { name, owner } of analyzeProfile(treeOf({ [stack]: 1 })).functions) {
      const [sign, flipped] = owner === "own" ? ["-", "library"] : ["+", "own"];
      const owners = codePrefixesOf(parseFunctionName(name)).map((prefix) => originOf(name, sign + prefix));
      expect(new Set(owners)).toEqual(new Set([flipped]));
    }
  });
});

describe("the position in the stacks", () => {
  const SERVER = "java/lang/Thread.run;org/server/Pool.run";
  const WEB = `${SERVER};org/web/Servlet.service`;
  const DISPATCH = `${WEB};java/lang/reflect/Method.invoke;jdk/internal/reflect/Accessor.invoke`;
  const APP = `${DISPATCH};com/acme/Cart.buy`;
  const FRAMEWORKS = {
    ...working(SERVER, 30, 8),
    ...working(WEB, 30, 8),
    ...working(`${WEB};org/json/Mapper.write`, 30, 4),
  };

  it.each<[string, Stacks, string[]]>([
    [
      "a framework hands over to the application",
      { ...working(SERVER, 10, 4), ...working(WEB, 5, 2), ...working(`${WEB};com/acme/A.f`, 85, 4) },
      ["com.acme."],
    ],
    ["frameworks do nine tenths of the work", { ...FRAMEWORKS, ...working(APP, 10, 3) }, ["com.acme."]],
    [
      "a regression brings in a library that dominates",
      { ...FRAMEWORKS, ...working(APP, 50, 4), ...working(`${APP};org/rare/Lib.run`, 1000, 8) },
      ["com.acme."],
    ],
    [
      "an own filter surrounds the framework",
      {
        ...working(`${SERVER};com/acme/Filter.run;org/web/Servlet.service`, 50, 8),
        ...working(
          `${SERVER};com/acme/Filter.run;org/web/Servlet.service;java/lang/reflect/Method.invoke;com/acme/Cart.buy`,
          50,
          3,
        ),
      },
      ["com.acme."],
    ],
    [
      "a proxy calls a library by reflection",
      {
        ...working("com/acme/Job.run", 50, 4),
        ...working(
          "com/acme/Job.run;jdk/proxy2/$Proxy7.find;org/web/Aop.invoke;java/lang/reflect/Method.invoke;org/orm/Session.find",
          50,
          4,
        ),
      },
      ["com.acme."],
    ],
    [
      "the framework calls two organizations from one place",
      { ...FRAMEWORKS, ...working(APP, 40, 4), ...working(`${DISPATCH};de/bought/Till.pay`, 10, 2) },
      ["com.acme.", "de.bought."],
    ],
    [
      "a shaded jar has moved its libraries",
      {
        "acme/org/eclipse/jetty/Server.run": 1,
        ...working("acme/org/eclipse/jetty/Server.run;com/acme/Cart.sum", 2, 4),
        ...working("acme/org/eclipse/jetty/Server.run;com/acme/Cart.sum;acme/com/google/Gson.toJson", 4, 4),
      },
      ["com.acme."],
    ],
    [
      "the application is itself a popular library",
      working("org/apache/kafka/Broker.run", 1, 4),
      ["org.apache.kafka."],
    ],
    [
      "Go's main does the work",
      {
        "main.f;fmt.Sprint": 5,
        "main.f;sort.Sort": 5,
        "main.f;r.io/db.Get": 2,
        "main.f;r.io/db.Get;net.Dial": 2,
      },
      ["main."],
    ],
  ])("finds own code when %s", (_, stacks, guess) => {
    expect(guessOf(stacks)).toEqual(guess);
  });

  it("guesses again when the user rejects the guess", () => {
    const stacks = { ...working(SERVER, 90, 8), ...working(`${SERVER};com/acme/A.f`, 10, 2) };
    expect([guessOf(stacks), guessOf(stacks, ["-org.server."])]).toEqual([["org.server."], ["com.acme."]]);
  });
});

describe("an anonymous function", () => {
  const ROUTER = "node_modules/web/a.js:next:1";
  const pairOf = ({ calls: [call] }: ProfileAnalysis): string => `${call?.caller} > ${call?.callee}`;

  it.each([
    ["a.js:rank:1;node_modules/_/a.js:sortBy:1;a.js:(anonymous:L#2:C#9):2;:exec:0", "a.js:rank > :exec"],
    ["a.js:rank:1;b.js:timed:1;a.js:(anonymous:L#2:C#9):2", "a.js:rank > "],
    ["a.js:rank:1;a.js:(anonymous:L#2:C#9):2;a.js:score:7", "a.js:score > "],
    ["rank@@/a.py;<listcomp>@@/a.py;<lambda>@@/a.py", "/a.py:rank > "],
    ["a/A.rank;java/util/List.sort;a/A$$Lambda_.apply;a/A.lambda$rank$0", "a/A.rank > "],
    ["a/A.timed;a/A.lambda$main$0", "a/A.lambda$main > "],
    [`${ROUTER};routes.js:(anonymous:L#2:C#9):2;:parse:0`, "routes.js:(anonymous) > :parse"],
    [`${ROUTER};trace.js:traced:1;routes.js:(anonymous:L#2:C#9):2`, "routes.js:(anonymous) > "],
    [`${ROUTER};app.js:logger:1;${ROUTER};app.js:(anonymous:L#9:C#9):9`, "app.js:(anonymous) > "],
  ])("in %s counts toward %s", (stack, pair) => {
    expect(pairOf(analyzeProfile(treeOf({ [stack]: 1 })))).toBe(pair);
  });
});

describe.each(["", "/build/shop-1.2/obj/src/"])("a Go program that was built in the GOPATH %j", (root) => {
  const frameIn = (path: string): string => `${path}.F@@${root}${path}/a.go`;
  const [router, cart, sdk] = ["r.io/web", "github.com/acme/shop/cart", "github.com/aws/sdk/s3"].map(frameIn);

  it("owns only the project of main", () => {
    const main = `main.main@@${root}github.com/acme/shop/cmd/main.go`;
    expect(originsOf([main, router, cart, sdk].join(";"))).toBe("own library own library");
  });

  it("is found by its position if main has no samples", () => {
    const stacks = { [`${router};${cart};${sdk}`]: 6, [`${router};${cart};sort.Sort`]: 4 };
    expect(guessOf(stacks)).toEqual(["github.com/acme/shop/cart."]);
  });
});

describe("a middleware", () => {
  const callerOf = (stack: string): string =>
    analyzeProfile(treeOf({ [stack]: 1 }), { application: { own: ["com.acme."], frameworks: [] } }).calls[0]!
      .caller;
  const DJANGO = "site-packages/django";
  const CHAIN = "node_modules/rare/a.js:proceed";

  it.each([
    `/app/wsgi.py:label;${DJANGO}/core/handlers/wsgi.py:WSGIHandler.__call__;${DJANGO}/shortcuts.py:render`,
    "/app/run.py:<module>;site-packages/uvicorn/main.py:run;site-packages/starlette/applications.py:__call__",
    "site-packages/waitress/task.py:execute;/app/a.py:label;site-packages/bottle.py:Bottle.__call__",
    "site-packages/waitress/task.py:execute;/app/a.py:label;site-packages/trac/web/main.py:dispatch_request",
    "main.label;runtime/pprof.Do;net/http.HandlerFunc.ServeHTTP;net/http.serveFile",
    "com/acme/Auth.doFilter;org/web/Chain.doFilter;org/json/Writer.write",
    "app.js:label;node_modules/express/lib/router/index.js:next;node_modules/db/a.js:find",
    `${CHAIN};app.js:label;${CHAIN};app.js:log;${CHAIN};node_modules/db/a.js:find`,
  ])("is not charged for the framework in %s", (stack) => {
    expect(callerOf(stack)).toBe("");
  });

  it.each([
    ["main.auth", "net/http.HandlerFunc.ServeHTTP;main.auth;crypto/sha256.Sum256"],
    ["main.forward", "main.forward;net/http/httputil.(*ReverseProxy).ServeHTTP"],
    ["main.buy", "main.auth;net/http.HandlerFunc.ServeHTTP;main.buy;sort.Sort"],
    ["main.API.ServeHTTP", "main.auth;main.API.ServeHTTP;sort.Sort"],
    [
      "/app/a.py:view",
      `${DJANGO}/core/handlers/base.py:get_response;/app/a.py:view;${DJANGO}/shortcuts.py:render`,
    ],
    ["/app/a.py:app", "site-packages/waitress/task.py:execute;/app/a.py:app;site-packages/yaml/a.py:dump"],
    ["a.js:row", "a.js:table;node_modules/_/a.js:map;a.js:row;node_modules/_/a.js:map"],
  ])("leaves %s its own calls", (caller, stack) => {
    expect(callerOf(stack)).toBe(caller);
  });
});
