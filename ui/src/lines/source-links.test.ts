import { expect, it } from "@jest/globals";

import { fillTemplate, guessPath, repositoryName } from "./source-links.ts";

const VALUES = { path: "a b/#?{ref}.go", line: "7", ref: "v1", repository: "acme/shop", service: "" };
const TEMPLATE = "https://git.example/{repository}/{ref}/{path}#L{line}";

it("a link has its values escaped", () => {
  expect(fillTemplate(TEMPLATE, VALUES)).toBe("https://git.example/acme/shop/v1/a%20b/%23%3F%7Bref%7D.go#L7");
});

it("a label cannot lead a link out of its folder", () => {
  expect(fillTemplate(TEMPLATE, { ...VALUES, ref: "../../logout" })).toBeUndefined();
});

it.each([
  "javascript:alert(1)//https://a/{path}",
  "data:text/html,{path}",
  "//git.example/{path}",
  "https://{repository}/{path}",
  "https:///{path}",
  "https://git.example{path}",
  "https://git.example/{constructor}/{path}",
  "https://git.example/{service}/{path}",
])("%s gives no link", (template) => {
  expect(fillTemplate(template, VALUES)).toBeUndefined();
});

it.each([
  "https://me:secret@git.example:8443/acme/shop/",
  "git@git.example:acme/shop.git",
  "git.example/acme/shop",
])("%s names acme/shop", (address) => {
  expect(repositoryName(address)).toBe("acme/shop");
});

it.each([
  ["/app/lib/a.js", "", "lib/a.js"],
  ["/app/lib/a.js", "web", "web/lib/a.js"],
  ["./src/a.js", "", "src/a.js"],
  ["/opt/shop/a.py", "", "a.py"],
  ["git.example/acme/shop/api/a.go", "api", "api/a.go"],
  ["shop/Cart.java", "", "src/main/java/shop/Cart.java"],
  ["/app/node_modules/x/a.js", "", ""],
  ["/go/pkg/mod/acme.io/shop/api/v2@v2.0.1/cart/a.go", "", "api/cart/a.go"],
  ["/go/pkg/mod/rare.io/db@v1.0.0/a.go", "", ""],
  ["/go/pkg/mod/github.com/shop/client@v1.0.0/a.go", "", ""],
  ["/unknown/a.js", "", ""],
])("%s with the root %j is linked as %j", (localPath, rootPath, want) => {
  expect(guessPath({ localPath, rootPath, functionName: "shop.Cart.add" }, "acme/shop", ["/opt/shop/"])).toBe(
    want,
  );
});
