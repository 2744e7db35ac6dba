import { compareNames } from "@hearth/reports/text/names";
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { chooseTenant } from "../api/config.ts";
import { chosenTenant } from "../api/http.ts";
import { fetchTenants } from "../api/operator-api.ts";
import { tenantsWith } from "../api/session.ts";
import type { UiRole } from "../api/ui-responses.ts";
import { useQuery } from "../api/use-query.ts";
import { FormError } from "../controls/form.tsx";

/** If the server knows more tenants than this, the user narrows them down by typing. */
const MAX_SUGGESTIONS = 10;

export interface TenantChoiceProps {
  /** Only the tenants in which the user has this role are offered. */
  readonly need: UiRole;
  readonly onChosen?: () => void;
}

/**
 * Lets the user choose one of their tenants. Somebody who has all tenants may enter any ID, because
 * the server knows only those that have profiles, and names them only to operators.
 */
export function TenantChoice({ need, onChosen }: TenantChoiceProps): VNode {
  const granted = tenantsWith(need);
  const { data: known = [] } = useQuery(granted ? undefined : ["tenants"], fetchTenants, {
    isBackground: true,
  });
  const [typed, setTyped] = useState<string | undefined>(undefined);
  const [problem, setProblem] = useState("");
  const text = typed ?? chosenTenant.value;
  const choose = (tenant: string): void =>
    void chooseTenant(tenant).then(onChosen, (error: Error) => setProblem(error.message));
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    // The server validates the ID. Check here only that the ID can be sent in an HTTP header.
    if (/^[!-~]+$/u.test(text.trim())) choose(text.trim());
    else setProblem("Enter an ID in ASCII characters, without spaces.");
  };
  const matches = known.filter((tenant) => tenant.includes(typed?.trim() ?? "")).sort(compareNames);
  const buttons = (granted ?? matches.slice(0, MAX_SUGGESTIONS)).map((tenant) => (
    <button
      key={tenant}
      class={tenant === chosenTenant.value ? "button main" : "button"}
      aria-current={tenant === chosenTenant.value || undefined}
      onClick={() => choose(tenant)}
    >
      <span class="cut">{tenant}</span>
    </button>
  ));
  if (granted)
    return (
      <>
        {buttons}
        <FormError problem={problem} />
      </>
    );
  return (
    <>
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
            onInput={(event) => setTyped(event.currentTarget.value)}
          />
        </label>
        <FormError problem={problem} />
        <button class="button main">Continue</button>
      </form>
      {buttons.length > 0 && <p class="quiet">Or choose a tenant that has profiles:</p>}
      {buttons}
      {matches.length > MAX_SUGGESTIONS && <p class="quiet">Type a part of an ID to see the others.</p>}
    </>
  );
}
