import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { afterAll, expect, it } from "@jest/globals";

import { ServerProcess } from "../support/server-process.ts";
import { temporaryFolder } from "../support/temporary-folder.ts";
import { rules } from "./alert-rules.ts";
import { DEPLOY } from "./render.ts";

const START_TIMEOUT_MS = 180_000;
const folder = temporaryFolder("alerts");
afterAll(() => folder.remove());

it("every alert links to its own runbook, and every runbook has an alert", () => {
  const anchors = anchorsOf("docs/alerts.md").filter((anchor) => anchor.startsWith("hearth"));
  expect(rules.map(({ alert }) => alert.toLowerCase())).toEqual(anchors);
  expect(rules.map(({ annotations }) => annotations.runbook_url)).toEqual(
    anchors.map((anchor) => `docs/alerts.md#${anchor}`),
  );
});

it("the runbooks link only to sections that exist", () => {
  const links = [...readPage("docs/alerts.md").matchAll(/\]\(([^)#]*)#([^)]+)\)/gu)];
  const broken = links.filter(
    ([, page, anchor]) => !anchorsOf(`docs/${page || "alerts.md"}`).includes(anchor!),
  );
  expect(links).not.toHaveLength(0);
  expect(broken.map(([link]) => link)).toEqual([]);
});

it(
  "the server exports every metric that the alerts use",
  async () => {
    const overrides = join(folder.path, "overrides.yaml");
    writeFileSync(overrides, "overrides: {}");
    const tokens = join(folder.path, "auth.yaml");
    writeFileSync(tokens, "anonymous: { tenants: all, roles: [monitor] }");
    await using server = await ServerProcess.start({
      dir: folder.path,
      flags: [`-runtime-config.file=${overrides}`, `-auth.file=${tokens}`, "-ruler.enabled"],
    });
    const page = await (await fetch(`${server.url}/metrics`)).text();
    const exported = new Set(
      [...page.matchAll(/^# TYPE (\w+) (\w+)/gmu)].flatMap(([, name, type]) =>
        type === "histogram" ? [`${name}_bucket`, `${name}_count`] : name,
      ),
    );
    const used = rules.flatMap(({ expr }) => expr.match(/\w+(?=\{)/gu) ?? []);
    // Hearth does not export `up`, because Prometheus generates that metric itself.
    expect(used.filter((name) => !exported.has(name))).toEqual(["up"]);
  },
  START_TIMEOUT_MS,
);

function readPage(path: string): string {
  return readFileSync(join(DEPLOY, "..", path), "utf8");
}

function anchorsOf(path: string): string[] {
  const headings = readPage(path).match(/(?<=^#+ ).*/gmu) ?? [];
  return headings.map((heading) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\w -]/gu, "")
      .replaceAll(" ", "-"),
  );
}
