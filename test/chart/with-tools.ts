import { describe } from "@jest/globals";

import { findProgram } from "../support/commands.ts";

/**
 * Returns the `describe` function for a suite that needs the named tools. If a tool is missing, the
 * suite is skipped under `npm test`, but fails under `npm run test:chart`.
 */
export function withTools(...names: string[]): typeof describe | typeof describe.skip {
  return process.env["REQUIRE_CHART_TOOLS"] !== undefined || names.every(findProgram)
    ? describe
    : describe.skip;
}
