import type { VNode } from "preact";
import { useEffect } from "preact/hooks";

import { after } from "../browser/clock.ts";
import { Store, useStore } from "../browser/store.ts";

const VISIBLE_MS = 3000;

const toast = new Store<{ readonly text: string } | undefined>(undefined);

/** Briefly shows a message at the bottom of the page. Screen readers announce it. */
export function showToast(text: string): void {
  toast.set({ text });
}

/** Copies text to the clipboard, and tells the user whether that worked. */
export function copyText(text: string, confirmation = "Copied"): void {
  void writeClipboard(text).then((isCopied) =>
    showToast(isCopied ? confirmation : "The browser did not allow copying"),
  );
}

export function Toasts(): VNode {
  const current = useStore(toast);
  useEffect(() => current && after(VISIBLE_MS, () => toast.set(undefined)), [current]);
  return <div role="status">{current && <p class="toast">{current.text}</p>}</div>;
}

async function writeClipboard(text: string): Promise<boolean> {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    // Pages that are served over plain HTTP have no Clipboard API.
    const provideText = (event: ClipboardEvent): void => {
      event.clipboardData?.setData("text/plain", text);
      event.preventDefault();
    };
    document.addEventListener("copy", provideText);
    const isCopied = document.execCommand("copy");
    document.removeEventListener("copy", provideText);
    return isCopied;
  }
}
