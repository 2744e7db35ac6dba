/** The paths and titles of the pages for operators. */
export const OPERATOR_PAGES: Readonly<Record<string, string>> = {
  "metastore-nodes": "Metastore nodes",
  compaction: "Compaction",
  "corrupt-blocks": "Corrupt blocks",
  deletions: "Deletions",
  metrics: "Metrics",
};

/** The response of `GET /ui/pages`, which depends on the process and the port. */
export interface ServedPages {
  /** Whether this port serves the main UI, as opposed to only the pages for operators. */
  readonly hasViews: boolean;
  /** The keys of {@link OPERATOR_PAGES} that this port serves and the caller may open. */
  readonly operatorPaths: readonly string[];
}
