import { fallbackType, profileType, sortTypeIds } from "@hearth/reports/text/profile-types";
import type { VNode } from "preact";
import { useLayoutEffect } from "preact/hooks";

import { setParams } from "../address/router.ts";
import { MenuButton, MenuItem } from "./menu.tsx";

export interface TypePickerProps {
  readonly value: string;
  readonly typeIds: readonly string[];
  readonly onChange: (typeId: string) => void;
}

export function TypePicker({ value, typeIds, onChange }: TypePickerProps): VNode {
  const types = sortTypeIds([value, ...typeIds]).map(profileType);
  const isAmbiguous = (name: string): boolean => types.filter((type) => type.name === name).length > 1;
  return (
    <MenuButton label="Profile type" hasChevron button={<span class="cut">{profileType(value).name}</span>}>
      {types.map(({ id, name }) => (
        <MenuItem
          key={id}
          isCurrent={id === value}
          hint={isAmbiguous(name) && id}
          onSelect={() => onChange(id)}
        >
          {name}
        </MenuItem>
      ))}
    </MenuButton>
  );
}

/**
 * Changes the `type` parameter if the service has no profiles of that type, but of a substitute.
 * Returns true until the parameter has changed. The arguments are those of `fallbackType`.
 */
export function useTypeFallback(wanted: string, available: readonly string[]): boolean {
  const type = fallbackType(wanted, available);
  useLayoutEffect(() => {
    if (type) setParams({ type }, { replace: true });
  }, [type]);
  return type !== undefined;
}
