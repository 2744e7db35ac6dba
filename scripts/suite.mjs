// The entry point of `npm run suite`.
import { JEST, listOf, rejectName, runEntryPoint, runNode, wantsHelp } from "./entry-points.mjs";
import { useServerBundle } from "./server-bundle.mjs";
import { helpOfSuite, SUITES } from "./suites.mjs";

const USAGE = `Usage: npm run suite -- NAME [options]

Runs one of the long test suites. \`npm run suite -- NAME --help\` lists its options, and
\`npm run tools -- NAME\` installs the programs that it needs.

${listOf(SUITES)}`;

process.exitCode = await main(process.argv.slice(2));

async function main([name, ...args]) {
  if (name === undefined || wantsHelp([name])) {
    console.log(USAGE);
    return 0;
  }
  if (!Object.hasOwn(SUITES, name)) return rejectName("suite", name, SUITES);
  const suite = SUITES[name];
  if (suite.file !== undefined) return runEntryPoint(suite, args);
  if (wantsHelp(args)) {
    console.log(helpOfSuite(name));
    return 0;
  }
  if (suite.usesBundle && !(await useServerBundle())) return 1;
  // `--testMatch` comes last, because it would take a file name that follows it as another pattern.
  return runNode([...JEST, ...args, ...(suite.jestFlags ?? []), `--testMatch=**/${suite.tests}`]);
}
