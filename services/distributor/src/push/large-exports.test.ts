import { Code, UnavailableError } from "@hearth/errors";
import { describe, expect, it } from "@jest/globals";

import { signal, testBench, type TestBench } from "../../test/support/fakes.ts";
import { otlp } from "../../test/support/protocols.ts";
import { prepareExport } from "../prepare/otlp/prepare-export.ts";

const SERVICES = ["a", "b", "c", "d", "e"];
const pushed = { body: otlp.encode({}).body, encoding: "protobuf", compression: "identity" } as const;

/** Makes every export grow to 5 MiB for each service. */
function growingBench(): TestBench {
  return testBench({
    preparer: {
      async prepareExport(task) {
        const prepared = prepareExport(task);
        const columns = new Uint8Array(5 * 2 ** 20);
        const batches = SERVICES.map((serviceName) => ({ ...prepared.batches[0]!, serviceName, columns }));
        return { ...prepared, batches, hasUploadIds: true };
      },
    },
  });
}

describe("a large export", () => {
  it("reaches the segment writer in parts", async () => {
    const { distributor, writer } = growingBench();
    await distributor.pushExport("acme", pushed, signal);
    expect(writer.services).toEqual(SERVICES);
    expect(writer.requests.map(({ batches }) => batches?.length)).toEqual([2, 2, 1]);
  });

  it("fails as soon as a part cannot be stored", async () => {
    const { distributor, writer } = growingBench();
    writer.fail(new UnavailableError("no"));
    await expect(distributor.pushExport("acme", pushed, signal)).rejects.toMatchObject({
      code: Code.Unavailable,
    });
    expect(writer.requests).toHaveLength(1);
  });
});
