/** The size of the block metadata in one command. The limit keeps it quick to apply. */
const COMMAND_BYTES = 128 << 10;

/** Groups the packed metadata of blocks into lists that each fit one registration. */
export async function* inCommands(
  packedBlocks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
): AsyncGenerator<Uint8Array[], void, undefined> {
  const batch: Uint8Array[] = [];
  let batchBytes = 0;
  for await (const packed of packedBlocks) {
    if (batch.length > 0 && batchBytes + packed.length > COMMAND_BYTES) {
      yield batch.splice(0);
      batchBytes = 0;
    }
    batch.push(packed);
    batchBytes += packed.length;
  }
  if (batch.length > 0) yield batch;
}
