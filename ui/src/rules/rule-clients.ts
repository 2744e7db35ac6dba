import type { RulerService } from "@hearth/proto/hearth/v1";
import type { RecordingRulesService } from "@hearth/proto/settings/v1";

import { createClient } from "../api/client.ts";

export const ruler = createClient<typeof RulerService>("hearth.v1.RulerService");
export const ruleStore = createClient<typeof RecordingRulesService>("settings.v1.RecordingRulesService");
