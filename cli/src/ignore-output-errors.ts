/**
 * Keeps the process running if a write to stdout or stderr fails, for example because the log file
 * is on a full disk. The failed output is lost, but logging resumes as soon as writes succeed
 * again.
 */
export function ignoreOutputErrors({ stdout, stderr }: Pick<NodeJS.Process, "stdout" | "stderr">): void {
  for (const output of [stdout, stderr]) output.on("error", () => undefined);
}
