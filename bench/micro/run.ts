// Runs the micro-benchmarks that the arguments name. `npm run bench` has checked the names.
import { run } from "mitata";

interface BenchModule {
  /** Registers the benchmarks with mitata. */
  readonly register: () => void | Promise<void>;
}

for (const name of process.argv.slice(2)) {
  const module = (await import(`./${name}.bench.ts`)) as BenchModule;
  await module.register();
}
await run();
