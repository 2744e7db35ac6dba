import { profileType, sortTypeIds } from "@hearth/reports/text/profile-types";
import type { VNode } from "preact";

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
