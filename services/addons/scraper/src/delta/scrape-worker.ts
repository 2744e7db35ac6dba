import { transferring, workerTask } from "@hearth/worker-pool";

import { prepareScrape, type ScrapeTask } from "./prepare-scrape.ts";

export const prepare = workerTask((task: ScrapeTask) => {
  const result = prepareScrape(task);
  const arrays =
    result.type === "prepared" ? [result.profile, result.baseline?.keys, result.baseline?.totals] : [];
  return transferring(
    result,
    arrays.flatMap((array) => array?.buffer ?? []),
  );
});
