// Shared styles come first, so that the styles of components can override them.
import "./styles/tokens.css";
import "./styles/base.css";
import "./controls/controls.css";
// Most views need these modules. As separate scripts, they would cost more bytes and requests.
import "@hearth/reports/text/cpu-waiting";
import "./chart/paths.ts";
import "./chart/series.ts";
import "./controls/filter-chips.tsx";
import "./controls/search-field.tsx";
import "./controls/type-picker.tsx";
import "./export/export-menu.tsx";
import "./flame/origin-swatch.tsx";
import "./own-code/own-code-prefixes.ts";
import "./selection/selection.ts";
import "./time/use-fitted-range.ts";

import { render } from "preact";

import { startRouter } from "./address/router.ts";
import { followLinkedTenant } from "./api/config.ts";
import { session } from "./api/session.ts";
import { App } from "./app/app.tsx";
import { startTheme, startTimeZone } from "./browser/preferences.ts";
import { acceptDroppedFiles } from "./file/dropped-files.ts";
import { returnFromGitHub } from "./lines/github-return.ts";
import { advanceNowBetweenViews } from "./time/use-time-range.ts";

session.set(JSON.parse(document.body.dataset["session"] ?? "null"));
startTheme();
startTimeZone();
returnFromGitHub();
startRouter();
followLinkedTenant();
advanceNowBetweenViews();
acceptDroppedFiles();
render(<App />, document.body);
