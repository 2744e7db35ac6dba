import type { Dashboard } from "./model.ts";
import { rate, series } from "./promql.ts";

const ARRIVALS = "pyroscope_distributor_arrivals_total";
const QUERIES = "pyroscope_query_frontend_queries_total";

/** Returns the ten highest rates of a counter among the chosen tenants. */
function topRates(metric: string, by: string, ...matchers: readonly string[]): string {
  return `topk(10, ${rate(series(metric, 'tenant=~"$tenant"', ...matchers), by)})`;
}

export const tenants: Dashboard = {
  name: "tenants",
  title: "Tenants",
  description: "Shows who sends and queries the most, and who is rejected. Each panel has the top ten.",
  hasTenants: true,
  rows: {
    Ingestion: [
      {
        title: "Accepted profiles",
        shows: "The profiles that are stored. Tenants beyond `-metrics.max-tenants` appear as `other`.",
        normal: "It follows the number of processes that the tenant profiles.",
        action: "If it drops while nothing is rejected, check the tenant's agents.",
        unit: "profilesPerSecond",
        queries: { "{{tenant}}": topRates(ARRIVALS, "tenant", 'outcome="accepted"') },
      },
      {
        title: "Received data",
        shows: "The size of the profiles after decompression.",
        normal: "It follows the number of profiles.",
        action: "Limit a tenant that sends too much with `ingestion_rate_mb` in its overrides.",
        unit: "bytesPerSecond",
        queries: {
          "{{tenant}}": topRates("pyroscope_distributor_received_decompressed_bytes_sum", "tenant"),
        },
      },
      {
        title: "Data by profile type",
        shows: "The size of the chosen tenants' profiles after decompression, by the name of the profile.",
        normal: "The proportions change only when agents are configured differently.",
        action: "Have the agents collect a costly type less often, or drop it with relabeling rules.",
        unit: "bytesPerSecond",
        queries: { "{{type}}": topRates("pyroscope_distributor_received_decompressed_bytes_sum", "type") },
      },
      {
        title: "Rejected profiles",
        shows: "The profiles that get an error, by reason.",
        normal: "There are none.",
        action: "The tenant's arrival log names the service, the limit and the remedy.",
        unit: "profilesPerSecond",
        whenEmpty: "None",
        queries: { "{{tenant}}: {{reason}}": topRates(ARRIVALS, "tenant, reason", 'outcome="rejected"') },
      },
      {
        title: "Throttled data",
        shows: "The data that is rejected because the tenant exceeds its rate or its quota.",
        normal: "There is none.",
        action: "Raise the tenant's limits in its overrides, or have it send less.",
        unit: "bytesPerSecond",
        whenEmpty: "None",
        queries: {
          "{{tenant}}: {{reason}}": topRates(
            "pyroscope_discarded_bytes_total",
            "tenant, reason",
            'reason=~"rate_limited|ingest_limit_reached"',
          ),
        },
      },
    ],
    Queries: [
      {
        title: "Queries",
        shows: "The queries of each tenant. A tenant appears as `other` until one of its queries finds data.",
        normal: "It follows the number of people and dashboards that look at profiles.",
        action: "A high, constant rate usually comes from a dashboard that refreshes too often.",
        unit: "perSecond",
        whenEmpty: "No queries",
        queries: { "{{tenant}}": topRates(QUERIES, "tenant") },
      },
      {
        title: "Unsuccessful queries",
        shows: "The queries that are invalid, exceed a limit or fail. Canceled ones do not count.",
        normal: "There are none, apart from an occasional `InvalidArgument`.",
        action: "If one tenant is affected, check its limits. If all are, open the dashboard Read path.",
        unit: "perSecond",
        whenEmpty: "None",
        queries: {
          "{{tenant}}: {{status}}": topRates(QUERIES, "tenant, status", 'status!~"success|cancel"'),
        },
      },
      {
        title: "Concurrent queries",
        shows: "The average number of queries in progress, which shows who keeps the read path busy.",
        normal: "No tenant stays far above the others for long.",
        action: "Shorten the range that the tenant may query, with `max_query_length` in its overrides.",
        unit: "count",
        whenEmpty: "No queries",
        queries: { "{{tenant}}": topRates("pyroscope_query_frontend_query_seconds_total", "tenant") },
      },
      {
        title: "Data read",
        shows: "The data that queries fetch from the bucket. Cache hits do not count.",
        normal: "It has short peaks when somebody queries a long range.",
        action: "If it stays high, give the query backends more memory for their caches.",
        unit: "bytesPerSecond",
        whenEmpty: "No queries",
        queries: {
          "{{tenant}}": topRates(
            "pyroscope_query_frontend_fetched_bytes_total",
            "tenant",
            'kind="object_storage"',
          ),
        },
      },
    ],
  },
};
