import { FailedPreconditionError } from "@hearth/errors";
import { isScraping } from "@hearth/scraper/config";
import type { ProcessContext } from "../process-context.ts";
import { internalComponent, type Component } from "./component.ts";
import { connectPublicApis } from "./public-apis.ts";

/** Starts the scraper. Its code is loaded only if there is something to scrape. */
export async function startScraper(context: ProcessContext): Promise<Component> {
  const { scrape, process, addresses } = context.settings;
  if (!isScraping(scrape)) {
    if (!process.target.includes("scraper")) return internalComponent();
    throw new FailedPreconditionError("-target=scraper needs -scrape.targets or -scrape.config-file");
  }
  const { openScraper } = await import("@hearth/scraper/service");
  const { publicApi, checks } = await connectPublicApis(context, { name: "scraper", calls: ["distributor"] });
  const pool = addresses.scraper === "" ? undefined : await context.openPool(addresses.scraper);
  const scraper = await openScraper(
    { ...scrape, multitenancyEnabled: process.multitenancyEnabled },
    {
      ...context.shared,
      publicApi,
      peers: pool && (() => pool.members),
      logger: context.logger.child("scraper"),
    },
  );
  context.resources.use(scraper);
  context.services.push(scraper.service);
  return { ...internalComponent(checks), onListening: () => scraper.start() };
}
