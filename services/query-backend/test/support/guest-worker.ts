import { InvalidArgumentError } from "@hearth/errors";
import { transferring, workerTask } from "@hearth/worker-pool";

export const reverse = workerTask((bytes: Uint8Array) => {
  if (bytes.length === 0) throw new InvalidArgumentError("no bytes");
  return transferring(bytes.reverse(), [bytes.buffer]);
});
