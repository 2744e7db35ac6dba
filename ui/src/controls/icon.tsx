import type { VNode } from "preact";

const PATHS = {
  search: "M7 12A5 5 0 1 0 7 2a5 5 0 0 0 0 10Zm3.6-1.4L14 14",
  chevron: "m4 6 4 4 4-4",
  close: "m4 4 8 8m0-8-8 8",
  plus: "M8 3v10M3 8h10",
  split: "M2 4h12M2 8h8M2 12h5",
  sun: "M8 11a3 3 0 1 0 0-6 3 3 0 0 0 0 6ZM8 1v1.5M8 13.5V15M1 8h1.5M13.5 8H15M3 3l1.1 1.1M11.9 11.9 13 13M13 3l-1.1 1.1M4.1 11.9 3 13",
  compare: "M5 2v12M11 2v12M2 5l3-3 3 3M8 11l3 3 3-3",
  save: "M8 2v8m-3-3 3 3 3-3M3 13.5h10",
  swap: "M3 5h10l-3-3M13 11H3l3 3",
  left: "m10 4-4 4 4 4",
  right: "m6 4 4 4-4 4",
  back: "M3 8h10M7 4 3 8l4 4",
  copy: "M5 5V2.5h8.5V11H11M2.5 5H11v8.5H2.5z",
  table: "M2 3h12v10H2zM2 6.5h12M7 6.5V13",
  flame: "M2 3h12M2 6.5h9M2 10h6M2 13.5h3",
  both: "M2 3h12v10H2zM8 3v10",
  file: "M4 1.5h5.5L13 5v9.5H4zM9.5 1.5V5H13",
  check: "m3 8.5 3.5 3.5L13 5",
  link: "m6 10 4-4M7 4l1-1a3.5 3.5 0 0 1 5 5l-1 1M9 12l-1 1a3.5 3.5 0 0 1-5-5l1-1",
  refresh: "M13.4 9A5.5 5.5 0 1 1 13 5.5M13.5 2v3.5H10",
  user: "M8 8a3 3 0 1 0 0-6 3 3 0 0 0 0 6Zm-5.5 6c1-5 10-5 11 0",
  help: "M5 5.5a3 3 0 1 1 4.3 2.7C8.5 8.6 8 9.2 8 10.3M8 13.2v.1",
} as const;

export type IconName = keyof typeof PATHS;

export function Icon({ name }: { readonly name: IconName }): VNode {
  return (
    <svg class="icon" viewBox="0 0 16 16" aria-hidden="true">
      <path d={PATHS[name]} />
    </svg>
  );
}

export interface IconButtonProps {
  readonly icon: IconName;
  readonly label: string;
  readonly class?: string;
  readonly disabled?: boolean;
  readonly onClick: () => void;
}

export function IconButton({ icon, label, ...rest }: IconButtonProps): VNode {
  return (
    <button type="button" class="button bare square" aria-label={label} title={label} {...rest}>
      <Icon name={icon} />
    </button>
  );
}
