import type { SettingsService } from "@hearth/proto/settings/v1";
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { createClient } from "../api/client.ts";
import { invalidateQueries, useQuery } from "../api/use-query.ts";
import { FormError } from "../controls/form.tsx";
import { useCloseMenu } from "../controls/menu.tsx";
import { PLACEHOLDERS, templateProblem, type LinkSettings } from "./source-links.ts";

const TEMPLATE_SETTING = "hearth.source-url-template";
const FOLDERS_SETTING = "hearth.source-build-folders";

const client = createClient<typeof SettingsService>("settings.v1.SettingsService");

/** Returns the tenant's settings, or undefined if they are not available. */
export function useLinkSettings(): LinkSettings | undefined {
  return useQuery(["source links"], async (signal) => {
    const { settings = [] } = await client("get", {}, signal);
    const valueOf = (wanted: string): string => settings.find(({ name }) => name === wanted)?.value ?? "";
    const folders = valueOf(FOLDERS_SETTING).split(",");
    return {
      template: valueOf(TEMPLATE_SETTING),
      buildFolders: folders.map((each) => each.trim()).filter(Boolean),
    };
  }).data;
}

export function LinkForm({ settings }: { readonly settings: LinkSettings }): VNode {
  const [template, setTemplate] = useState(settings.template);
  const [folders, setFolders] = useState(settings.buildFolders.join(", "));
  const [problem, setProblem] = useState("");
  const close = useCloseMenu();
  const save = async (): Promise<void> => {
    await client("set", { setting: { name: TEMPLATE_SETTING, value: template } });
    await client("set", { setting: { name: FOLDERS_SETTING, value: folders } });
    close();
    invalidateQueries();
  };
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    const found = template && templateProblem(template);
    if (found) setProblem(found);
    else save().catch((error: Error) => setProblem(error.message));
  };
  return (
    <form class="menu-form" onSubmit={onSubmit}>
      <label class="field">
        URL template
        <input value={template} onInput={(event) => setTemplate(event.currentTarget.value.trim())} />
      </label>
      <p class="quiet">Example: {"https://git.example/shop/blob/{ref}/{path}#L{line}"}</p>
      <p class="quiet">Placeholders: {PLACEHOLDERS.map((name) => `{${name}}`).join(" ")}</p>
      <label class="field">
        Build folders
        <input
          value={folders}
          placeholder="/opt/shop, /home/ci"
          onInput={(event) => setFolders(event.currentTarget.value)}
        />
      </label>
      <p class="quiet">These are removed from the start of paths, as are usual ones such as /app.</p>
      <FormError problem={problem} />
      <button class="button">Save for everyone</button>
    </form>
  );
}
