import { writeSync } from "node:fs";

/**
 * A Jest reporter that prints `N passed, N failed` as the last line of a test run. CI reads the
 * result from this line.
 */
export default class ClosingLineReporter {
  onRunComplete(_contexts, results) {
    // Jest reports no failed tests for a file that fails to load, so we count each such file as one
    // failure.
    const failed = results.numFailedTests + results.numRuntimeErrorTestSuites;
    // Other reporters print their summaries after this reporter has run. To make sure that our line
    // comes last, print it when the process exits.
    process.once("exit", () => writeSync(1, `\n${results.numPassedTests} passed, ${failed} failed\n`));
  }
}
