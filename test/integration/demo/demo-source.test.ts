import { describeMismatch } from "@hearth/reports/text/source-listing";
import { expect, it } from "@jest/globals";

import { isOwn, ownPathOf } from "../../../demo/shop/frames.ts";
import { Release } from "../../../demo/shop/release.ts";
import { SERVICES } from "../../../demo/shop/services.ts";
import { stacksOf } from "../../../demo/shop/stacks.ts";

it.each([...SERVICES])("the source of $name matches the frames of each release", (service) => {
  const stacks = stacksOf(service);
  const notes = new Set<string>();
  for (const version of new Set([service.version, service.rollout?.version ?? service.version])) {
    const release = new Release(service, stacks, version);
    for (const { names } of stacks.filter(({ oldShare }) => release.isNew || oldShare > 0)) {
      // Every function has self time, so the two innermost frames cover all calls.
      const frames = release.framesOf(names).slice(0, 2);
      for (const [depth, { name, line }] of frames.entries()) {
        if (!isOwn(names[depth]!)) continue;
        const text = release.source.files.get(ownPathOf(service.language, names[depth]!))!.join("\n");
        const note = describeMismatch(text, [{ line, total: 1, callees: frames.slice(0, depth) }], name);
        if (note) notes.add(`${version} ${name}: ${note}`);
      }
    }
  }
  expect([...notes]).toEqual([]);
});
