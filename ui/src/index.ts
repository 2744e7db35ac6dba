// These exports are for the server. The browser's entry point is main.tsx.
export { PYROSCOPE_PATHS } from "./address/external-links.ts";
export { OPERATOR_PAGES, type ServedPages } from "./api/served-pages.ts";
export type { UiConfig } from "./api/ui-responses.ts";
export type { UiSession } from "./api/ui-responses.ts";
export { ASSET_PATH, ASSET_TYPES, type Bundle } from "./bundle/bundle.ts";
export { BundleLoader, packageBundle } from "./bundle/bundle-loader.ts";
export { CONTENT_SECURITY_POLICY, renderOperatorPage, renderUiPage } from "./bundle/page.ts";
export { ANY_TERM, NO_SUFFRAGE } from "./operator/page-data.ts";
export type {
  BlockSummary,
  CorruptBlockReport,
  GroupView,
  NodeView,
  OperatorPage,
  ReadOutcome,
} from "./operator/page-data.ts";
