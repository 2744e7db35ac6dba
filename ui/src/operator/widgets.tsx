/** The tables, buttons and requests that the operator pages share. */
import type { ComponentChildren, VNode } from "preact";
import { useState } from "preact/hooks";

import { may } from "../api/config.ts";
import { request } from "../api/http.ts";
import { invalidateQueries, type Query, useQuery } from "../api/use-query.ts";
import { Dialog } from "../controls/dialog.tsx";
import { openDialog } from "../controls/form.tsx";
import type { Column } from "./columns.ts";

const headers = { Accept: "application/json" };

/** Loads the JSON form of an operator page again and again, so that the page notices an outage. */
export function usePageJson<T>(path: string, refreshMs = 5000): Query<T> {
  return useQuery([path], async (signal) => (await request(path, { headers, signal })).json(), { refreshMs });
}

/** Posts a form, and reloads the page's data. If that fails, shows why and returns undefined. */
export function postForm<T>(path: string, fields: Record<string, string>): Promise<T | undefined> {
  return request(path, { method: "POST", headers, body: new URLSearchParams(fields) })
    .then((response) => response.json())
    .catch(({ message }: Error) =>
      openDialog((close) => (
        <Dialog title="The request failed" onClose={close}>
          <p class="bad">{message}</p>
        </Dialog>
      )),
    )
    .finally(invalidateQueries);
}

/** Shows the facts about a page in one line, and below it what needs attention. */
export function Summary({ facts, warnings }: Record<"facts" | "warnings", readonly string[]>): VNode {
  return (
    <div class="intro">
      <p>{facts.join(" · ")}</p>
      {warnings.map((warning) => (
        <p key={warning} class="bad">
          {warning}
        </p>
      ))}
    </div>
  );
}

interface TableProps<Row> {
  /** The first column names the row. */
  readonly columns: readonly Column<Row>[];
  readonly rows: readonly Row[] | undefined;
  /** The number of rows that exist, if the server may have sent only the first ones. */
  readonly total?: number | undefined;
  /** The text to show if there are no rows. */
  readonly otherwise: string;
  /** Returns a row's buttons, which only users with the role `operate` see. */
  readonly actions?: (row: Row) => ComponentChildren;
}

export function Table<Row>({ rows = [], total = 0, otherwise, actions, ...props }: TableProps<Row>): VNode {
  if (rows.length === 0) return <p class="status-row quiet">{otherwise}</p>;
  const columns = [...props.columns];
  if (actions && may("operate")) columns.push(["Actions", actions]);
  return (
    <div class="wide" tabIndex={0}>
      <table class="plain">
        <thead>
          <tr>
            {columns.map(([title, , style]) => (
              <th key={title} class={style}>
                {title}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row, rowIndex) => (
            <tr key={rowIndex}>
              {columns.map(([title, cell, style], index) => {
                const Cell = index === 0 ? "th" : "td";
                return (
                  <Cell key={title} class={style}>
                    {cell(row)}
                  </Cell>
                );
              })}
            </tr>
          ))}
        </tbody>
      </table>
      {total > rows.length && <p class="quiet">{`Showing the first ${rows.length} of ${total}.`}</p>}
    </div>
  );
}

interface Confirmation {
  readonly title: string;
  readonly text: ComponentChildren;
  /** The label of the button that confirms. */
  readonly label: string;
}

/** Asks before an action that is hard to undo. */
export function askFirst({ title, text, label }: Confirmation, onConfirm: () => void): void {
  openDialog((close) => (
    <Dialog title={title} onClose={close}>
      <p class="intro">{text}</p>
      <p>
        <button class="button" onClick={close}>
          Cancel
        </button>{" "}
        <button
          class="button bad"
          onClick={() => {
            close();
            onConfirm();
          }}
        >
          {label}
        </button>
      </p>
    </Dialog>
  ));
}

interface ActionProps {
  readonly label: string;
  readonly run: () => Promise<unknown>;
  readonly confirmation?: Confirmation | undefined;
}

/** A button that is disabled while its action is running. */
export function Action({ label, run, confirmation }: ActionProps): VNode {
  const [isRunning, setRunning] = useState(false);
  const start = (): void => {
    setRunning(true);
    void run().finally(() => setRunning(false));
  };
  return (
    <button
      class="button"
      disabled={isRunning}
      onClick={confirmation ? () => askFirst(confirmation, start) : start}
    >
      {label}
    </button>
  );
}
