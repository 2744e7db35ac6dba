import { expect, it, jest } from "@jest/globals";
import { ObjectUnreadableError } from "@hearth/object-store";
import { MemoryObjectStore } from "@hearth/object-store/testing";
import { ManualClock } from "@hearth/testing";

import { BuildFolder } from "./build-folder.ts";

it("counts a corrupt record as deleted with its tenant, but not an unreadable one", async () => {
  const bucket = new MemoryObjectStore({ clock: new ManualClock() });
  const folder = new BuildFolder(bucket, { tenant: "acme", buildId: "aa" }, new AbortController().signal);
  const error = new ObjectUnreadableError("a/b", "permission denied");
  jest.spyOn(bucket, "get").mockResolvedValueOnce(Buffer.from("{")).mockRejectedValueOnce(error);
  expect(await folder.isDeleted(1)).toBe(true);
  await expect(folder.isDeleted(1)).rejects.toBe(error);
});
