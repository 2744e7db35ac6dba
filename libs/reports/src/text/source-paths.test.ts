import { expect, it } from "@jest/globals";

import { matchPaths } from "./source-paths.ts";

const PATHS = [
  ".env",
  "keys.json",
  "index.js",
  "lib/index.js",
  "my app/a.mjs",
  "api/server.go",
  "web/server.go",
  "log/log.go",
  "src/main/java/shop/Cart.java",
  "blog/views.py",
  "node_modules/x/app/index.js",
];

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
  ["/usr/local/go/src/log/log.go", "", []],
  ["net/http/server.go", "", []],
  ["dex.js", "", []],
  [".env", "", []],
  ["keys.json", "", []],
])("%s with the root %j matches %j", (localPath, rootPath, want) => {
  expect(matchPaths({ localPath, rootPath }, PATHS)).toEqual(want);
});
