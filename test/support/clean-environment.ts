import { join } from "node:path";

/**
 * The compile cache directory, shared with `npm start`. Without the cache, every process and worker
 * thread would have to strip the TypeScript types again.
 */
const NODE_COMPILE_CACHE = join(import.meta.dirname, "..", "..", "node_modules", ".cache", "hearth");

/**
 * Returns the environment for a child process. We omit the test runner's variables, as well as any
 * variables from the developer's shell that could affect Hearth.
 */
export function cleanEnvironment(): NodeJS.ProcessEnv {
  const foreign = /^(?:NODE_|HEARTH_|PROFILECLI_|JEST_|OTEL_|AWS_)/u;
  const kept = Object.entries(process.env).filter(([name]) => !foreign.test(name));
  return { ...Object.fromEntries(kept), NODE_COMPILE_CACHE };
}
