import type { VNode } from "preact";

import { serverWarning } from "../api/http.ts";
import { useStore } from "../browser/store.ts";
import { IconButton } from "../controls/icon.tsx";

/**
 * Shows the server's latest warning until the user dismisses it. The warning cannot be cleared
 * automatically, because the incomplete result may be shown again from the query cache.
 */
export function ServerWarning(): VNode | null {
  const warning = useStore(serverWarning);
  if (!warning) return null;
  return (
    <div class="server-warning" role="alert">
      <p class="grow">
        <b>Results may be incomplete:</b> {warning}
      </p>
      <IconButton icon="close" label="Dismiss the warning" onClick={() => serverWarning.set("")} />
    </div>
  );
}
