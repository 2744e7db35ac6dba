import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { useConfig } from "../api/config.ts";
import { serverUrl } from "../api/http.ts";
import { session } from "../api/session.ts";
import { Icon } from "../controls/icon.tsx";
import { copyText } from "../controls/toast.tsx";
import { snippetsFor } from "./snippets.ts";
import "./send-instructions.css";

/** Shows ways to send profiles, with this server's URL and the tenant filled in. */
export function SendInstructions(): VNode {
  const { multitenancyEnabled, tenant } = useConfig();
  const [chosen, setChosen] = useState(0);
  const needsToken = session.value !== null;
  // A query may name several tenants, but a push names exactly one. An operator may have chosen none.
  const sender = tenant.replace(/\|.*/u, "") || "my-tenant";
  const snippets = snippetsFor(serverUrl(), multitenancyEnabled ? sender : "", { needsToken });
  const { code, hint } = snippets[chosen]!;
  return (
    <div class="send">
      <div class="seg">
        {snippets.map(({ name }, index) => (
          <button key={name} aria-pressed={index === chosen} onClick={() => setChosen(index)}>
            {name}
          </button>
        ))}
      </div>
      <button class="button" onClick={() => copyText(code)}>
        <Icon name="copy" />
        Copy
      </button>
      <pre tabIndex={0} data-volatile>
        {code}
      </pre>
      <p>
        {needsToken && (
          <>
            Set <code>HEARTH_TOKEN</code> to a token with the role <code>write</code>. An operator can create
            one.{" "}
          </>
        )}
        {hint}
      </p>
    </div>
  );
}
