import type { Directory } from "../disk/directory.ts";

/**
 * The name of the marker file that is written next to the hard state when a node's state diverges
 * from the rest of its group. A marked node refuses to start until its folders have been emptied,
 * because its snapshots may contain the bad state.
 */
const FILE = "state-diverged";
const TEMPORARY_FILE = `${FILE}.tmp`;
const MAX_BYTES = 4096;

/**
 * Writes the divergence marker file. The file is durable by the time the promise resolves.
 *
 * @param detail - an explanation for operators, which {@link readDivergence} returns.
 */
export async function markDiverged(directory: Directory, detail: string): Promise<void> {
  {
    await using file = await directory.create(TEMPORARY_FILE);
    await file.writeAt(0, new TextEncoder().encode(detail));
    await file.sync();
  }
  await directory.rename(TEMPORARY_FILE, FILE);
  await directory.sync();
}

/**
 * Returns the contents of the divergence marker file, or undefined if the file does not exist. The
 * node counts as diverged whenever the file exists, even if its contents are corrupt.
 */
export async function readDivergence(directory: Directory): Promise<string | undefined> {
  const file = await directory.open(FILE);
  if (!file) return undefined;
  await using _ = file;
  return new TextDecoder().decode(await file.readAt(0, MAX_BYTES));
}
