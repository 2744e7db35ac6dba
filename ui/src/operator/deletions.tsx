import type { ProfileDeletionService, Reach } from "@hearth/proto/hearth/deletion/v1";
import type { Json } from "@hearth/reports/text/api";
import { formatBytes, plural } from "@hearth/reports/text/numbers";
import { parseTime } from "@hearth/reports/text/time-range";
import { formatTime } from "@hearth/reports/text/times";
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { createClient } from "../api/client.ts";
import { useConfig } from "../api/config.ts";
import { session } from "../api/session.ts";
import { invalidateQueries, useQuery } from "../api/use-query.ts";
import { nowMs } from "../browser/clock.ts";
import { FormError } from "../controls/form.tsx";
import { Pane } from "../controls/pane.tsx";
import { Row, Section } from "../server/section.tsx";
import { askFirst } from "./widgets.tsx";

const REFRESH_MS = 5000;
const FIELDS = [
  { name: "selector", label: "Selector", placeholder: '{service_name="shop"}', required: true },
  { name: "from", label: "From", placeholder: "the oldest profile" },
  { name: "to", label: "To", placeholder: "now" },
  { name: "reason", label: "Reason", required: true },
  { name: "requestedBy", label: "Your name" },
];

interface DeletionRequest {
  readonly selector: string;
  readonly start: number;
  readonly end: number;
  readonly reason: string;
  readonly requestedBy: string;
}

interface Preview {
  readonly request: DeletionRequest;
  readonly reach: Json<Reach>;
}

const client = createClient<typeof ProfileDeletionService>("hearth.deletion.v1.ProfileDeletionService");

export function Deletions(): VNode {
  const query = useQuery(["deletions"], (signal) => client("listDeletions", {}, signal), {
    refreshMs: REFRESH_MS,
  });
  return (
    <>
      <p class="intro">Deleted profiles disappear from queries at once, and from the bucket later.</p>
      <div class="status">
        <Section title="Delete profiles">
          <DeletionForm />
        </Section>
        <Section title="Earlier deletions">
          <Pane query={query}>
            {({ deletions }) =>
              deletions?.map((each) => (
                <Row key={each.number} value={each.state}>
                  {each.wholeTenant ? "The whole tenant" : <code>{each.selector}</code>}{" "}
                  {periodOf(Number(each.start ?? 0), Number(each.end))}
                  <p class="quiet">
                    {[formatTime(Number(each.requested), nowMs()), each.requestedBy, each.reason]
                      .filter(Boolean)
                      .join(" · ")}
                  </p>
                </Row>
              )) ?? <p class="status-row quiet">None</p>
            }
          </Pane>
        </Section>
      </div>
    </>
  );
}

function DeletionForm(): VNode {
  const [problem, setProblem] = useState("");
  const { tenant } = useConfig();
  // The server records the name of a signed-in user, so the form need not ask for it.
  const isSignedIn = Boolean(session.value?.name);
  const showProblem = (error: Error): void => setProblem(error.message);
  const confirm = ({ request, reach }: Preview): void => {
    const title = `Delete up to ${plural(Number(reach.profiles ?? 0), "profile")}?`;
    const text = (
      <>
        Tenant {tenant}: <code>{request.selector}</code> {periodOf(request.start, request.end)}, about{" "}
        {formatBytes(Number(reach.sizeBytes ?? 0))}. This cannot be undone.
      </>
    );
    askFirst({ title, text, label: "Delete permanently" }, () => {
      client("deleteProfiles", request).then(invalidateQueries, showProblem);
    });
  };
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    setProblem("");
    previewOf(new FormData(event.target as HTMLFormElement)).then(confirm, showProblem);
  };
  return (
    <form class="deletion-form" onSubmit={onSubmit}>
      {FIELDS.filter(({ name }) => name !== "requestedBy" || !isSignedIn).map(({ label, ...input }) => (
        <label key={label} class="field">
          <span>{label}</span>
          <input spellcheck={false} {...input} />
        </label>
      ))}
      <FormError problem={problem} />
      <button class="button main">Preview</button>
    </form>
  );
}

/**
 * Previews a deletion with a dry run. Relative times such as `now` are resolved here, so that the
 * actual deletion covers the same period as the preview.
 */
async function previewOf(form: FormData): Promise<Preview> {
  const text = (name: string): string => (form.get(name) as string | null)?.trim() ?? "";
  const start = text("from") ? parseTime(text("from"), nowMs()) : 0;
  const end = parseTime(text("to") || "now", nowMs());
  if (!(start < end)) throw new Error("Enter times such as now-3h or 2026-03-10 14:30, with From before To.");
  const request = {
    selector: text("selector"),
    start,
    end,
    reason: text("reason"),
    requestedBy: text("requestedBy"),
  };
  const { reach = {} } = await client("deleteProfiles", { ...request, dryRun: true });
  if (!reach.profiles) throw new Error("No profiles match this selector in this period.");
  return { request, reach };
}

function periodOf(startMs: number, endMs: number): string {
  return `${startMs > 0 ? `from ${formatTime(startMs, nowMs())} ` : ""}until ${formatTime(endMs, nowMs())}`;
}
