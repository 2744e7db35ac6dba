import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { chosenTenant } from "../api/http.ts";
import { hasRole } from "../api/session.ts";
import { useStore } from "../browser/store.ts";
import { onDemand } from "../controls/on-demand.tsx";
import { EmptyState } from "../controls/pane.tsx";
import type { TenantDialogProps } from "./tenant-dialog.tsx";

const TenantDialog = onDemand(async () => (await import("./tenant-dialog.tsx")).TenantDialog);

/** `need` is the role that the user must have in a tenant to be offered it. */
type Need = Pick<TenantDialogProps, "need">;

/** Takes the place of a view until the user has chosen a tenant. */
export function TenantRequired({ need }: Need): VNode {
  const [isOpen, setOpen] = useState(true);
  return (
    <EmptyState title="This server keeps profiles separately for each tenant">
      <h1 class="sr">No tenant</h1>
      <button class="button" onClick={() => setOpen(true)}>
        Choose a tenant
      </button>
      {isOpen && <TenantDialog need={need} onClose={() => setOpen(false)} />}
    </EmptyState>
  );
}

/** Lets the user switch tenants. It shows nothing if the server or a proxy decides the tenant. */
export function TenantButton({ need }: Need): VNode | null {
  const tenant = useStore(chosenTenant);
  const [isOpen, setOpen] = useState(false);
  if (!tenant || !hasRole(need, "")) return null;
  return (
    <>
      <button class="button bare top-tenant" title="Switch tenant" onClick={() => setOpen(true)}>
        <span class="hide-medium">Tenant</span> <b class="cut">{tenant}</b>
      </button>
      {isOpen && <TenantDialog need={need} onClose={() => setOpen(false)} />}
    </>
  );
}
