import { expect, it } from "@jest/globals";

import { findInCheckout } from "./source-paths.ts";

const PATHS = [
  ".env",
  "keys.json",
  "index.js",
  "lib/index.js",
  "my app/a.mjs",
  "api/server.go",
  "web/server.go",
  "go.mod",
  "log/go.mod",
  "log/log.go",
  "vendor/rare.io/log/log.go",
  "src/main/java/shop/Cart.java",
  "blog/views.py",
  "node_modules/x/app/index.js",
];

const GO_MODS: Record<string, string> = {
  "go.mod": "// The shop.\nmodule github.com/Acme/shop/v2\n",
  "log/go.mod": "module acme.io/log\n",
};

it.each([
  ["/app/lib/index.js", "", ["lib/index.js"]],
  ["/app/index.js", "", ["index.js"]],
  ["/app/index.js", "lib", ["lib/index.js"]],
  ["C:\\build\\api\\server.go", "web", ["api/server.go"]],
  ["github.com/acme/shop/web/server.go", "", ["web/server.go"]],
  ["/app/server.go", "", ["api/server.go", "web/server.go"]],
  ["file:///home/my%20app/a.mjs", "", ["my app/a.mjs"]],
  ["shop/Cart.java", "", ["src/main/java/shop/Cart.java"]],
  ["/venv/lib/python3.12/site-packages/blog/views.py", "", ["blog/views.py"]],
  ["/venv/lib/python3.12/site-packages/django/views.py", "", []],
  ["/app/node_modules/express/lib/index.js", "", []],
  ["/go/pkg/mod/github.com/a/b@v1.2.0/api/server.go", "", []],
  ["/go/pkg/mod/github.com/!acme/shop/v2@v2.1.0/api/server.go", "", ["api/server.go"]],
  ["github.com/Acme/shop@v1.9.0/web/server.go", "", ["web/server.go"]],
  ["github.com/Acme/shop@v1.9.0/server.go", "", []],
  ["/cache/acme.io/log@v0.1.0/log.go", "", ["log/log.go"]],
  ["acme.io/log@v0.1.0/log.go", "", ["log/log.go"]],
  ["rare.io/log@v0.1.0/log.go", "", ["vendor/rare.io/log/log.go"]],
  ["/usr/local/go/src/log/log.go", "", []],
  ["net/http/server.go", "", []],
  ["dex.js", "", []],
  [".env", "", []],
  ["keys.json", "", []],
])("%s with the root %j matches %j", async (localPath, rootPath, want) => {
  expect(await findInCheckout({ localPath, rootPath }, PATHS, async (path) => GO_MODS[path]!)).toEqual(want);
});
