import type { VNode } from "preact";
import { useId, useState } from "preact/hooks";

import { useConfig } from "../api/config.ts";
import {
  describeRange,
  editableTime,
  portableTime,
  presetRanges,
  rangeProblem,
  type RangeProblem,
  type RangeText,
} from "../time/time-range.ts";
import { useNow } from "../time/use-time-range.ts";
import { Icon } from "./icon.tsx";
import { MenuButton, MenuItem, useCloseMenu } from "./menu.tsx";

export interface TimePickerProps {
  readonly value: RangeText;
  /** Receives only ranges that are valid and within the tenant's limits. */
  readonly onChange: (range: RangeText) => void;
  readonly label?: string;
  readonly class?: string;
}

export function TimePicker({ value, onChange, ...button }: TimePickerProps): VNode {
  const nowMs = useNow();
  return (
    <MenuButton
      label="Time range"
      {...button}
      hasFields
      button={
        <>
          <span class="cut">{describeRange(value, nowMs)}</span>
          <Icon name="chevron" />
        </>
      }
    >
      {presetRanges(nowMs, useConfig()).map((preset) => (
        <MenuItem
          key={preset.from}
          isCurrent={preset.from === value.from && preset.to === value.to}
          onSelect={() => onChange(preset)}
        >
          {describeRange(preset, nowMs)}
        </MenuItem>
      ))}
      <hr />
      <RangeForm value={value} onChange={onChange} />
    </MenuButton>
  );
}

function RangeForm({ value, onChange }: TimePickerProps): VNode {
  const [draft, setDraft] = useState({ from: editableTime(value.from), to: editableTime(value.to) });
  const [problem, setProblem] = useState<RangeProblem | undefined>(undefined);
  const nowMs = useNow();
  const limits = useConfig();
  const close = useCloseMenu();
  const problemId = useId();
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    const range = { from: draft.from.trim(), to: draft.to.trim() };
    const found = rangeProblem(range, nowMs, limits);
    if (found) return setProblem(found);
    close();
    onChange({ from: portableTime(range.from, nowMs), to: portableTime(range.to, nowMs) });
  };
  return (
    <form class="menu-form" onSubmit={onSubmit}>
      {(["from", "to"] as const).map((field) => (
        <label key={field} class="field">
          <span>{field === "from" ? "From" : "To"}</span>
          <input
            value={draft[field]}
            aria-invalid={problem?.field === field}
            aria-describedby={problem && problemId}
            onInput={(event) => setDraft({ ...draft, [field]: event.currentTarget.value })}
          />
        </label>
      ))}
      {problem && (
        <p id={problemId} class="bad" role="alert">
          {problem.message}
        </p>
      )}
      <p class="quiet">Examples: now-90m, 14:30, 2026-12-19 14:30</p>
      <p class="quiet">Time zone: {Intl.DateTimeFormat().resolvedOptions().timeZone}</p>
      <button class="button">Apply</button>
    </form>
  );
}
