import { describe, expect, it } from "@jest/globals";

import { type Stacks, treeOf } from "../../test/stack-trees.ts";
import { analyzeProfile, applicationOf, type OwnCodeHints } from "../index.ts";

interface Language {
  readonly language: string;
  /** Returns a frame in an installed package. */
  readonly installed: (pkg: string, name: string) => string;
  readonly host: string;
  readonly standard: string;
  /** Returns a frame in the user's own files. Java has no way to tell those. */
  readonly own?: (name: string) => string;
  readonly launcher: string;
}

const goModule = (root: string) => (pkg: string, name: string) =>
  `r.io/${pkg}/x.${name}@@${root}r.io/${pkg}@v1.2.0/x/a.go`;
const GO = {
  host: "net/http.serve@@net/http/a.go;github.com/go-chi/chi.Mux.ServeHTTP@@github.com/go-chi/chi@v1.0.0/a.go",
  standard: "sort.Sort@@sort/a.go",
  own: (name: string) => `main.${name}@@/app/main.go`,
  launcher: "main.main@@/app/main.go",
};

const LANGUAGES: Language[] = [
  { language: "Go", installed: goModule("/go/pkg/mod/"), ...GO },
  { language: "Go with -trimpath", installed: goModule(""), ...GO },
  {
    language: "Node.js",
    installed: (pkg, name) => `/app/node_modules/${pkg}/a.js:${name}:1`,
    host: "node:events:emit:1;/app/node_modules/express/lib/router.js:next:1",
    standard: "node:zlib:write:1",
    own: (name) => `/app/a.js:${name}:1`,
    launcher: "/app/a.js:main:1",
  },
  {
    language: "Python",
    installed: (pkg, name) => `${name}@@/v/site-packages/${pkg}/a.py`,
    host: "handle@@/v/site-packages/gunicorn/a.py;wsgi_app@@/v/site-packages/flask/app.py",
    standard: "dumps@@/usr/lib/python3.12/json/a.py",
    own: (name) => `${name}@@/app/a.py`,
    launcher: "<module>@@/app/run.py",
  },
  {
    language: "Ruby",
    installed: (pkg, name) => `${name}@@/usr/gems/${pkg}-1.0/a.rb`,
    host: "run@@/usr/gems/puma-6.0/a.rb;call@@/usr/gems/rack-3.0/a.rb",
    standard: "parse@@/usr/lib/ruby/3.1.0/json.rb",
    own: (name) => `${name}@@/app/a.rb`,
    launcher: "<main>@@/app/run.rb",
  },
  {
    language: "Rust",
    installed: (pkg, name) => `${pkg}::${name}@@/root/.cargo/registry/src/${pkg}-1.0/a.rs`,
    host: "tokio::poll@@/root/.cargo/registry/src/tokio-1.0/a.rs",
    standard: "core::sort@@/rustc/1/a.rs",
    own: (name) => `mine::${name}@@src/a.rs`,
    launcher: "mine::main@@src/main.rs",
  },
  {
    language: "Java",
    installed: (pkg, name) => `org/apache/${pkg}/A.${name}`,
    host: "java/lang/Thread.run;org/eclipse/jetty/Server.handle",
    standard: "java/util/Arrays.sort",
    launcher: "Launcher.main",
  },
];

/** Lists the own functions without their packages and files, apart from entry points. */
function ownNames(stacks: Stacks, hints: OwnCodeHints = {}): string[] {
  return analyzeProfile(treeOf(stacks), hints)
    .functions.filter(({ name, owner }) => owner === "own" && !/(?:main|module)>?$/u.test(name))
    .map(({ name }) => /\w+$/u.exec(name)![0])
    .sort();
}

describe.each(LANGUAGES)("in $language", ({ installed, host, standard, launcher }) => {
  const serve = `${host};${installed("broker", "serve")}`;
  const cipher = `${installed("cipher", "hash")};${installed("cipher", "round")}`;
  const login = `${serve};${installed("broker", "login")};${cipher}`;
  const usual = { [host]: 50, [`${host};${standard}`]: 40, [serve]: 5, [`${serve};${standard}`]: 5 };
  const incident = { ...usual, [login]: 1000, [`${login};${standard}`]: 200 };

  it("an installed program is own code, but not its host or a library that dominates", () => {
    expect([ownNames(usual), ownNames(incident)]).toEqual([["serve"], ["login", "serve"]]);
  });

  it("a launcher doesn't hide the installed program", () => {
    const launched = Object.entries(incident).map(
      ([stack, value]) => [`${launcher};${stack}`, value] as const,
    );
    expect(ownNames(Object.fromEntries(launched))).toEqual(["login", "serve"]);
  });

  it("a host alone is no program", () => {
    expect(ownNames({ [host]: 1, [`${host};${standard}`]: 1 })).toEqual([]);
  });

  it("the application of a service holds for a profile that shows little of it", () => {
    const application = applicationOf(treeOf(incident), {});
    expect(ownNames({ [cipher]: 90, [`${cipher};${standard}`]: 9, [serve]: 1 }, { application })).toEqual([
      "serve",
    ]);
  });

  it("the earlier application wins a close contest, but not a clear one", () => {
    const contest = (value: number): Stacks => ({
      [serve]: 100,
      [`${host};${installed("rival", "run")}`]: value,
    });
    const application = applicationOf(treeOf(contest(1)), {});
    const keeps = (value: number) =>
      applicationOf(treeOf(contest(value)), { application }).own[0] === application.own[0];
    expect([keeps(200), keeps(10_000)]).toEqual([true, false]);
  });
});

it.each(LANGUAGES.filter(({ own }) => own))(
  "in $language, a thin layer of own files stays the only own code",
  ({ installed, host, standard, own }) => {
    const handler = `${host};${own!("buy")};${installed("cipher", "hash")}`;
    const background = installed("driver", "read");
    const stacks = { [host]: 900, [handler]: 20, [`${handler};${standard}`]: 20, [background]: 60 };
    expect(ownNames(stacks)).toEqual(["buy"]);
  },
);

it.each(["com/fasterxml/Mapper.write", "org/rare/Mapper.write"])(
  "a thin Java application that hands everything to %s stays the only own code",
  (library) => {
    const stack = `org/eclipse/jetty/Server.handle;com/acme/Cart.buy;${library}`;
    expect(ownNames({ [stack]: 60, [`${stack};java/util/Arrays.sort`]: 40 })).toEqual(["buy"]);
  },
);

it("the module of Go's main is the program, wherever the cache is", () => {
  const [run, buy] = [
    "main.run@@/cache/r.io/shop@v1.0.0/main.go",
    "r.io/shop/cart.buy@@/cache/r.io/shop@v1.0.0/cart/a.go",
  ];
  const read = "r.io/db.read@@/cache/r.io/db@v1.0.0/a.go";
  const stacks = { [run]: 1, [buy]: 1, [read]: 9, [`${read};sort.Sort`]: 9 };
  expect(ownNames(stacks)).toEqual(["buy", "run"]);
});

it("the packages of an npm scope are one program", () => {
  const [runtime, util, clone] = ["@flow/runtime/a.js:send", "@flow/util/a.js:copy", "rare/a.js:clone"].map(
    (frame) => `node_modules/${frame}:1`,
  );
  expect(ownNames({ [runtime!]: 1, [`${runtime};${util};${clone}`]: 9 })).toEqual(["copy", "send"]);
});

it.each([
  "libasyncProfiler.so.LockTracer::UnsafeParkHook",
  "LockTracer::UnsafeParkHook",
  "libasyncProfiler.so.pthread_mutex_lock_hook",
  "libasyncProfiler.so.ObjectSampler::recordAllocation",
  "runtime.saveblockevent",
  "runtime/pprof.Do",
  "github.com/grafana/pyroscope-go.TagWrapper",
  "io/pyroscope/labels/v2/Pyroscope$LabelsWrapper.run",
  "./node_modules/@pyroscope/nodejs/dist/cjs/index.js:wrapWithLabels:9",
  "tag_wrapper@@/v/site-packages/pyroscope/__init__.py",
])("the cost of the profiler's hook %s counts toward its caller", (hook) => {
  const { functions } = analyzeProfile(treeOf({ [`main.wait;${hook}`]: 1 }));
  expect(functions).toEqual([{ name: "main.wait", owner: "own", self: 1, total: 1 }]);
});
