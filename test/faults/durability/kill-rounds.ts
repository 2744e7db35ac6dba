import { systemClock, type Random } from "@hearth/runtime";

import { waitUntil } from "../../support/wait-until.ts";
import { pushUntil } from "./client.ts";
import type { RoundReport } from "./crash-rounds.ts";
import type { Ledger } from "./ledger.ts";
import type { Component, Components } from "./components.ts";
import { retryPushes } from "./retry-pushes.ts";
import { deadLettersIn } from "./settled-bucket.ts";
import { verify } from "./verify.ts";

/**
 * The components that the test kills. They were chosen because a crash in any of them could lose
 * data.
 */
const VICTIMS = ["segment-writer", "compaction-worker", "metastore"] as const satisfies readonly Component[];
const SERVICES = ["api", "billing", "cart", "delivery"] as const;
/**
 * In each round, the test waits for a random number of profiles to be acknowledged before it kills
 * any processes. This is the upper bound for that number.
 */
const MAX_ACKNOWLEDGEMENTS = 40;
/**
 * The upper bound for the random delay before a component is killed. The delay gives compaction
 * workers time to pick up a job.
 */
const MAX_JITTER_MS = 700;
/**
 * The maximum time between killing a component and restarting it. Clients keep pushing while the
 * component is down.
 */
const MAX_DOWN_MS = 500;
const MAX_STARTUP_MS = 1_200;
/**
 * How long to wait for the cluster to make progress. The value is generous to allow for a busy
 * machine.
 */
const PROGRESS_WITHIN_MS = 120_000;
const CHECK_EVERY = 3;

/**
 * Runs one round of the test, killing one or more components at random moments while clients are
 * pushing. In some rounds, the clients also keep pushing during the restart. Once the components
 * are back, all unacknowledged pushes are retried. Every third round also verifies all profiles
 * sent so far.
 */
export async function killRound(
  components: Components,
  ledger: Ledger,
  random: Random,
  round: number,
): Promise<RoundReport & { readonly killed: readonly Component[] }> {
  const before = ledger.acknowledgedCount;
  const victims = drawVictims(random);
  let isOver = false;
  const clients = SERVICES.map((service) =>
    pushUntil(() => isOver, { url: components.pushUrl, service, ledger }),
  );
  try {
    const goal = before + 1 + Math.floor(random.next() * MAX_ACKNOWLEDGEMENTS);
    await waitUntil(() => ledger.acknowledgedCount >= goal, {
      timeoutMs: PROGRESS_WITHIN_MS,
      what: () => `${goal} acknowledgements, got ${ledger.acknowledgedCount}\n${components.logs}`,
    });
    const stopsAtKill = random.next() < 0.7;
    const onDown = (): void => void (isOver = stopsAtKill);
    await Promise.all(victims.map((victim) => killAndRestart(components, victim, { random, onDown })));
  } finally {
    isOver = true;
    await Promise.all(clients);
  }
  const offenses = await retryPushes(components.pushUrl, ledger, random);
  if (round % CHECK_EVERY === 0) offenses.push(...(await checkAll(components, ledger, `round ${round}`)));
  return { offenses, acknowledgedCount: ledger.acknowledgedCount - before, killed: victims };
}

/**
 * Waits until the metastore has processed all dead letters, and then verifies every profile sent so
 * far.
 */
export async function checkAll(components: Components, ledger: Ledger, when: string): Promise<string[]> {
  const { bucket } = components.stores;
  await waitUntil(() => deadLettersIn(bucket).length === 0, {
    timeoutMs: PROGRESS_WITHIN_MS,
    what: () => `registration of all dead letters\n${components.logs}`,
  });
  const { offenses, rejections } = await verify(components.queryUrl, ledger);
  return [...offenses, ...rejections].map((offense) => `${when}: ${offense}`);
}

function drawVictims(random: Random): Component[] {
  const chosen = VICTIMS.filter(() => random.next() < 0.45);
  return chosen.length > 0 ? chosen : [VICTIMS[Math.floor(random.next() * VICTIMS.length)]!];
}

/**
 * Kills a component and restarts it. With a probability of 25%, the component is killed a second
 * time during startup.
 */
async function killAndRestart(
  components: Components,
  victim: Component,
  { random, onDown }: { random: Random; onDown: () => void },
): Promise<void> {
  const [jitter, down, again, startup] = [random.next(), random.next(), random.next(), random.next()];
  await systemClock.sleep(jitter * MAX_JITTER_MS);
  await components.kill(victim);
  await systemClock.sleep(down * MAX_DOWN_MS);
  onDown();
  if (again < 0.25) {
    await components.launch(victim);
    await systemClock.sleep(startup * MAX_STARTUP_MS);
    await components.kill(victim);
  }
  await components.startEach([victim]);
}
