import { queryStored, RequestFailedError, type Stored } from "./client.ts";
import type { Ledger } from "./ledger.ts";

export interface Verdict {
  /**
   * A description of each incorrect query result. A result is incorrect if data was lost,
   * duplicated, altered or made up.
   */
  readonly offenses: readonly string[];
  /** The errors and missing-data warnings that the server returned. */
  readonly rejections: readonly string[];
}

/**
 * Queries every service in the ledger and checks the results against the profiles that were sent.
 */
export async function verify(url: string, ledger: Ledger): Promise<Verdict> {
  const verdicts = await Promise.all(ledger.services.map((service) => verifyService(url, ledger, service)));
  return {
    offenses: verdicts.flatMap(({ offenses }) => offenses),
    rejections: verdicts.flatMap(({ rejections }) => rejections),
  };
}

async function verifyService(url: string, ledger: Ledger, service: string): Promise<Verdict> {
  try {
    const stored = await queryStored(url, service, ledger.lastSecond(service));
    const { warning } = stored;
    // Don't compare the totals if the server warned about missing data. The three queries read
    // different sections of a block, so each may be missing different data.
    if (warning !== undefined) {
      return {
        offenses: ledger.check(service, stored.points, { isIncomplete: true }),
        rejections: [warning],
      };
    }
    const offenses = [...ledger.check(service, stored.points), ...disagreements(service, stored)];
    return { offenses, rejections: [] };
  } catch (error) {
    if (error instanceof RequestFailedError) return { offenses: [], rejections: [error.message] };
    throw error;
  }
}

function disagreements(service: string, { points, flameGraphTotal, profileTotal }: Stored): string[] {
  const total = [...points.values()].reduce((sum, value) => sum + value, 0);
  const isAgreed = total === flameGraphTotal && total === profileTotal;
  const totals = `points=${total} flame_graph=${flameGraphTotal} profile=${profileTotal}`;
  return isAgreed ? [] : [`totals differ: service=${service} ${totals}`];
}
