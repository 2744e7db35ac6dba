import { join } from "node:path";

/** The compile cache of `npm start`. Without it, every process and thread strips types again. */
const NODE_COMPILE_CACHE = join(import.meta.dirname, "..", "..", "node_modules", ".cache", "hearth");

/** Returns the environment without options of the test runner and settings of the developer. */
export function cleanEnvironment(): NodeJS.ProcessEnv {
  const foreign = /^(?:NODE_|HEARTH_|JEST_|OTEL_|AWS_)/u;
  const kept = Object.entries(process.env).filter(([name]) => !foreign.test(name));
  return { ...Object.fromEntries(kept), NODE_COMPILE_CACHE };
}
