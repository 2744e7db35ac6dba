import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { useShortcut } from "../browser/shortcuts.ts";
import { Dialog } from "../controls/dialog.tsx";
import { IconButton } from "../controls/icon.tsx";
import { onDemand } from "../controls/on-demand.tsx";

const ShortcutList = onDemand(async () => (await import("./shortcut-list.tsx")).ShortcutList);

export function ShortcutHelp(): VNode {
  const [isOpen, setOpen] = useState(false);
  useShortcut("?", () => setOpen(true));
  return (
    <>
      <IconButton
        class="button bare square hide-phone"
        icon="help"
        label="Keyboard shortcuts"
        onClick={() => setOpen(true)}
      />
      {isOpen && (
        <Dialog title="Keyboard shortcuts" onClose={() => setOpen(false)}>
          <ShortcutList />
        </Dialog>
      )}
    </>
  );
}
