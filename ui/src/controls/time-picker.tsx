import { describeRange, parseTime, presetRanges } from "@hearth/reports/text/time-range";
import { formatZone } from "@hearth/reports/text/times";
import type { VNode } from "preact";

import { useConfig } from "../api/config.ts";
import { useNow } from "../time/use-time-range.ts";
import { MenuButton, MenuItem } from "./menu.tsx";
import { onDemand } from "./on-demand.tsx";
import type { RangeFormProps } from "./range-form.tsx";

const RangeForm = onDemand(async () => (await import("./range-form.tsx")).RangeForm);

export interface TimePickerProps extends RangeFormProps {
  readonly label?: string;
  readonly class?: string;
}

export function TimePicker({ value, onChange, ...button }: TimePickerProps): VNode {
  const nowMs = useNow();
  const range = describeRange(value, nowMs);
  const zone = formatZone(parseTime(value.to, nowMs) || nowMs);
  return (
    <MenuButton
      label="Time range"
      {...button}
      hasFields
      hasChevron
      button={
        <>
          <span class="cut">{range}</span>
          {!range.endsWith(zone) && <small class="quiet">{zone}</small>}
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
