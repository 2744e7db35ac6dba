import { parseTarget } from "@hearth/rpc/clients";
import { defineSettings, setting } from "@hearth/config";
import { DomainError } from "@hearth/errors";

const FORMS =
  "host:port, several separated by commas, dns:///host:port, kubernetes:///headless-service.namespace:port, or dnssrv+name. Not used for a component that runs in this process.";

/** The settings for the addresses of Hearth services that run in other processes. */
export const addressSettings = defineSettings(
  "Addresses",
  {
    metastore: setting.string({
      flag: "metastore.address",
      default: "localhost:9095",
      category: "basic",
      doc: `Where the metastore listens: ${FORMS}`,
    }),
    segmentWriter: setting.string({
      flag: "segment-writer.address",
      default: "localhost:9095",
      category: "basic",
      doc: `Where segment writers listen: ${FORMS}`,
    }),
    queryBackend: setting.string({
      flag: "query-backend.address",
      default: "localhost:9095",
      category: "basic",
      doc: `Where query backends listen: ${FORMS}`,
    }),
    distributor: setting.string({
      flag: "distributor.address",
      default: "",
      category: "basic",
      doc: "Where distributors listen for internal calls, in the same forms as -metastore.address. Query frontends collect the latest arrivals from all of them. Empty: only the distributor in this process is asked. Scrapers and self-profiling push to them from other processes.",
    }),
    scraper: setting.string({
      flag: "scraper.address",
      default: "",
      doc: "Where scrapers listen for internal calls, in the same forms as -metastore.address. Scrapers that find each other there divide the targets, and query frontends list the targets of all. Empty: there is at most the scraper in this process.",
    }),
  },
  ({ metastore, segmentWriter, queryBackend, distributor, scraper }) => [
    ...addressProblems("-metastore.address", metastore),
    ...addressProblems("-segment-writer.address", segmentWriter),
    ...addressProblems("-query-backend.address", queryBackend),
    ...(distributor === "" ? [] : addressProblems("-distributor.address", distributor)),
    ...(scraper === "" ? [] : addressProblems("-scraper.address", scraper)),
  ],
);

/**
 * The addresses for small services: components that use the public APIs as a client would, such as
 * `-target=monitor`. They need the addresses only in a process of their own.
 */
export const smallServiceSettings = defineSettings(
  "Small services",
  {
    queryFrontendAddress: setting.string({
      flag: "query-frontend.address",
      default: "localhost:9095",
      category: "basic",
      doc: "Where query frontends listen for internal calls, in the same forms as -metastore.address. Only a monitor that runs without a query frontend uses it.",
    }),
  },
  ({ queryFrontendAddress }) => addressProblems("-query-frontend.address", queryFrontendAddress),
);

function addressProblems(flag: string, address: string): string[] {
  try {
    parseTarget(address);
    return [];
  } catch (error) {
    if (!(error instanceof DomainError)) throw error;
    return [`${flag} is invalid: ${error.message}`];
  }
}
