// Replaces the TypeScript sources in the current directory with JavaScript. Node can run TypeScript
// directly, but it cannot cache the stripped code on a read-only file system, so every thread would
// have to strip the types again on startup. Types are replaced with spaces, so line and column
// numbers in stack traces still match the sources.
import { globSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { stripTypeScriptTypes } from "node:module";

const withJavaScriptPaths = (text) => text.replaceAll(/\.ts(?=["`])/gu, ".js");

for (const path of globSync("{libs,services}/*/src/**/*.ts")) {
  const code = stripTypeScriptTypes(readFileSync(path, "utf8"));
  writeFileSync(path.replace(/\.ts$/u, ".js"), withJavaScriptPaths(code));
  rmSync(path);
}
for (const path of globSync(["{libs,services}/*/package.json", "scripts/start.mjs"])) {
  writeFileSync(path, withJavaScriptPaths(readFileSync(path, "utf8")));
}
