import type { VNode } from "preact";

import { TenantChoice, type TenantChoiceProps } from "../account/tenant-choice.tsx";
import { Dialog } from "../controls/dialog.tsx";

export interface TenantDialogProps extends Pick<TenantChoiceProps, "need"> {
  readonly onClose: () => void;
}

export function TenantDialog({ need, onClose }: TenantDialogProps): VNode {
  return (
    <Dialog title="Choose a tenant" onClose={onClose}>
      <TenantChoice need={need} onChosen={onClose} />
    </Dialog>
  );
}
