import type { Reader } from "../../state-reader.ts";
import type { BucketOwnership } from "./bucket-ownership.ts";

/**
 * Wraps a reader so that reads fail while another metastore owns the bucket. Such reads would
 * return incomplete results, because our index does not contain the other metastore's blocks.
 */
export function ownerOnlyReader(reader: Reader, ownership: Pick<BucketOwnership, "expect">): Reader {
  return {
    async read(signal, compute) {
      await ownership.expect(signal);
      return reader.read(signal, compute);
    },
  };
}
