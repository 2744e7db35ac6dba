/**
 * Extracts the commands from the README of an example, so that the suite runs what readers run. The
 * first line of its `sh` block downloads the SDK, and the second runs the program.
 */
export function exampleCommands(readme: string): { download: string; run: string } {
  const [, download, run] = /```sh\n(.+)\n(.+)\n```/u.exec(readme) ?? [];
  if (download === undefined || run === undefined)
    throw new Error("the README of an example must have an sh block of two lines: download and run");
  return { download, run };
}
