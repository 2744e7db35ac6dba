import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { chooseTenant } from "../api/config.ts";
import { chosenTenant } from "../api/http.ts";
import { useStore } from "../browser/store.ts";
import { Dialog } from "../controls/dialog.tsx";
import { EmptyState } from "../controls/pane.tsx";

/** Takes the place of a view until the user has chosen a tenant. */
export function TenantRequired(): VNode {
  const [isOpen, setOpen] = useState(true);
  return (
    <EmptyState title="This server keeps profiles separately for each tenant">
      <h1 class="sr">No tenant</h1>
      <button class="button" onClick={() => setOpen(true)}>
        Choose a tenant
      </button>
      {isOpen && <TenantDialog onClose={() => setOpen(false)} />}
    </EmptyState>
  );
}

/** Lets the user switch tenants. It shows nothing if the server or a proxy decides the tenant. */
export function TenantButton(): VNode | null {
  const tenant = useStore(chosenTenant);
  const [isOpen, setOpen] = useState(false);
  if (!tenant) return null;
  return (
    <>
      <button class="button bare top-tenant" title="Switch tenant" onClick={() => setOpen(true)}>
        <span class="hide-medium">Tenant</span> <b class="cut">{tenant}</b>
      </button>
      {isOpen && <TenantDialog onClose={() => setOpen(false)} />}
    </>
  );
}

function TenantDialog({ onClose }: { readonly onClose: () => void }): VNode {
  const [tenant, setTenant] = useState(chosenTenant.value);
  const [problem, setProblem] = useState("");
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    // The server validates the ID. Check here only that the ID can be sent in an HTTP header.
    if (!/^[!-~]+$/u.test(tenant.trim()))
      return setProblem("Enter an ID in ASCII characters, without spaces.");
    chooseTenant(tenant.trim()).then(onClose, (error: Error) => setProblem(error.message));
  };
  return (
    <Dialog title="Choose a tenant" onClose={onClose}>
      <form onSubmit={onSubmit}>
        <p>
          Enter the ID that your agents send in the <code>X-Scope-OrgID</code> header.
          <br />
          This browser will remember it.
        </p>
        <label class="field">
          Tenant ID
          <input
            value={tenant}
            autocapitalize="off"
            spellcheck={false}
            aria-invalid={problem !== ""}
            onInput={(event) => setTenant(event.currentTarget.value)}
          />
        </label>
        {problem && (
          <p class="bad" role="alert">
            {problem}
          </p>
        )}
        <button class="button main">Continue</button>
      </form>
    </Dialog>
  );
}
