import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { chooseTenant } from "../api/config.ts";
import { chosenTenant } from "../api/http.ts";
import { tenantsWith } from "../api/session.ts";
import type { UiRole } from "../api/ui-responses.ts";
import { Dialog } from "../controls/dialog.tsx";
import { FormError } from "../controls/form.tsx";

export interface TenantDialogProps {
  /** Only the tenants in which the user has this role are offered. */
  readonly need: UiRole;
  readonly onClose: () => void;
}

export function TenantDialog({ need, onClose }: TenantDialogProps): VNode {
  const offered = tenantsWith(need);
  const [text, setText] = useState(chosenTenant.value);
  const [problem, setProblem] = useState("");
  const choose = (tenant: string): void =>
    void chooseTenant(tenant).then(onClose, (error: Error) => setProblem(error.message));
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    // The server validates the ID. Check here only that the ID can be sent in an HTTP header.
    if (/^[!-~]+$/u.test(text.trim())) choose(text.trim());
    else setProblem("Enter an ID in ASCII characters, without spaces.");
  };
  return (
    <Dialog title="Choose a tenant" onClose={onClose}>
      {offered ? (
        <>
          {offered.map((tenant) => (
            <button
              key={tenant}
              class={tenant === chosenTenant.value ? "button main" : "button"}
              aria-current={tenant === chosenTenant.value || undefined}
              onClick={() => choose(tenant)}
            >
              <span class="cut">{tenant}</span>
            </button>
          ))}
          <FormError problem={problem} />
        </>
      ) : (
        <form onSubmit={onSubmit}>
          <p>
            Enter the ID that your agents send in the <code>X-Scope-OrgID</code> header.
            <br />
            This browser will remember it.
          </p>
          <label class="field">
            Tenant ID
            <input
              value={text}
              autocapitalize="off"
              spellcheck={false}
              aria-invalid={problem !== ""}
              onInput={(event) => setText(event.currentTarget.value)}
            />
          </label>
          <FormError problem={problem} />
          <button class="button main">Continue</button>
        </form>
      )}
    </Dialog>
  );
}
