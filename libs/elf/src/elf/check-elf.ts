import { InvalidArgumentError } from "@hearth/errors";
import type { RangeSource } from "../range-source.ts";
import { readBuildIds, readElf } from "./elf-file.ts";

/**
 * Catches the usual mistakes: a different kind of file, a truncated file, or the wrong binary. Only
 * the headers and the ELF note sections are read. Unless `needsBuildId` is set, a file without a
 * build ID passes, because some agents identify such a file by a hash that they compute themselves.
 *
 * @throws {InvalidArgumentError} unless `source` is a complete ELF file with the given build ID.
 */
export async function checkElf(
  source: RangeSource,
  buildId: string,
  { needsBuildId = false } = {},
): Promise<void> {
  const found = await readBuildIds(await readElf(source));
  if ((found.length === 0 && !needsBuildId) || found.includes(buildId)) return;
  throw new InvalidArgumentError(
    `the file has a different build ID: expected=${buildId} found=${found[0]?.slice(0, 128) ?? "none"}; upload it under the ID that readelf -n shows`,
  );
}
