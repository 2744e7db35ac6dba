import { appendFileSync, writeSync } from "node:fs";
import { relative } from "node:path";
import { stripVTControlCharacters } from "node:util";

const FAILURE_LINES = 12;

/**
 * A Jest reporter that prints `N passed, N failed, N skipped` as the last line of a test run. It
 * also appends the three numbers to the file `TEST_COUNTS_FILE`, from which `.ci/run` adds up its
 * own last line, and the start of each failure to `TEST_FAILURES_FILE`.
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
    const failuresPath = process.env["TEST_FAILURES_FILE"];
    if (failuresPath) appendFileSync(failuresPath, results.testResults.map(describeFailure).join(""));
    // Other reporters print their summaries after this reporter has run. To make sure that our line
    // comes last, print it when the process exits.
    process.once("exit", () => writeSync(1, `\n${passed} passed, ${failed} failed, ${skipped} skipped\n`));
  }
}

function describeFailure({ testFilePath, failureMessage }) {
  if (!failureMessage) return "";
  const lines = stripVTControlCharacters(failureMessage).split("\n").filter(Boolean);
  return [`FAIL ${relative(".", testFilePath)}`, ...lines.slice(0, FAILURE_LINES), ""].join("\n");
}
