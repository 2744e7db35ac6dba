import { appendFileSync, writeSync } from "node:fs";

/**
 * A Jest reporter that prints `N passed, N failed, N skipped` as the last line of a test run. It
 * also appends the three numbers to the file `TEST_COUNTS_FILE`, from which `.ci/run` adds up its
 * own last line.
 */
export default class ClosingLineReporter {
  onRunComplete(_contexts, results) {
    const passed = results.numPassedTests;
    // Jest reports no failed tests for a file that fails to load, so we count each such file as one
    // failure.
    const failed = results.numFailedTests + results.numRuntimeErrorTestSuites;
    const skipped = results.numPendingTests + results.numTodoTests;
    const countsPath = process.env["TEST_COUNTS_FILE"];
    if (countsPath) appendFileSync(countsPath, `${passed} ${failed} ${skipped}\n`);
    // Other reporters print their summaries after this reporter has run. To make sure that our line
    // comes last, print it when the process exits.
    process.once("exit", () => writeSync(1, `\n${passed} passed, ${failed} failed, ${skipped} skipped\n`));
  }
}
