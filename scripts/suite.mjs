// The entry point of `npm run suite`.
import { JEST, listOf, refuseName, runEntryPoint, runNode, wantsHelp } from "./entry-points.mjs";
import { SUITES } from "./suites.mjs";

const USAGE = `Usage: npm run suite -- NAME [options]

Runs one of the long test suites. \`npm run suite -- NAME --help\` lists its options, and
\`npm run tools -- NAME\` installs the programs that it needs.

${listOf(SUITES)}`;

process.exitCode = main(process.argv.slice(2));

function main([name, ...args]) {
  if (name === undefined || wantsHelp([name])) {
    console.log(USAGE);
    return 0;
  }
  if (!Object.hasOwn(SUITES, name)) return refuseName("suite", name, SUITES);
  const suite = SUITES[name];
  if (suite.file !== undefined) return runEntryPoint(suite, args);
  if (wantsHelp(args)) {
    console.log(`Usage: npm run suite -- ${name} [part of a file name] [-t "part of a test name"]\n`);
    console.log(`${listOf({ [name]: suite })}\n\nAll arguments are passed to Jest.`);
    return 0;
  }
  // `--testMatch` comes last, because it would take a file name that follows it as another pattern.
  return runNode([...JEST, ...args, ...(suite.jestFlags ?? []), `--testMatch=**/${suite.tests}`]);
}
