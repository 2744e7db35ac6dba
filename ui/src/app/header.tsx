import { parseTime, rangeProblem, resolveRange, shiftRange } from "@hearth/reports/text/time-range";
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { linkTo, linkWith, useAddress } from "../address/router.ts";
import { tenantMismatch, useConfig } from "../api/config.ts";
import { useProfileStats } from "../api/profile-stats.ts";
import { hasRole, session } from "../api/session.ts";
import { useIsPhone } from "../browser/layout.ts";
import { toggleTheme, useTheme } from "../browser/preferences.ts";
import { useShortcut } from "../browser/shortcuts.ts";
import { useStore } from "../browser/store.ts";
import { Dialog } from "../controls/dialog.tsx";
import { Icon, IconButton } from "../controls/icon.tsx";
import { onDemand } from "../controls/on-demand.tsx";
import { TimePicker } from "../controls/time-picker.tsx";
import { copyText } from "../controls/toast.tsx";
import { refresh, setTimeRange, useNow, useRangeText } from "../time/use-time-range.ts";
import { TenantButton } from "./tenant.tsx";
import { VIEWS } from "./views.ts";

const TABS = ["services", "functions", "compare", "file", "status"] as const;

/** The URL parameters that give sides A and B of a comparison their own time ranges. */
const SIDE_TIMES = ["afrom", "ato", "bfrom", "bto"];

const Account = onDemand(async () => (await import("../account/account.tsx")).Account);
const Help = onDemand(async () => (await import("./help.tsx")).Help);

export function Header(): VNode {
  const { view, get } = useAddress();
  const { tenant } = useConfig();
  // Only the start page notices the first profile by itself. The other views need Refresh for that.
  const isWaiting = useProfileStats()?.hasProfiles === false && view === "services";
  const hasTime = VIEWS[view].usesTimeRange && !isWaiting && hasRole("read", tenant);
  const currentTab = view === "service" ? "services" : view;
  const isPhone = useIsPhone();
  const compared = { service: get("service"), type: get("type") };
  return (
    <>
      <header class="top">
        <a class="brand" href={linkTo("services")} aria-label="Hearth">
          <span>Hearth</span>
        </a>
        <nav aria-label="Views">
          {TABS.map((tab) => (
            <a
              key={tab}
              class="tab"
              href={linkTo(tab, tab === "compare" ? compared : {})}
              aria-current={tab === currentTab ? "page" : undefined}
            >
              {tab === "file" && isPhone ? "File" : VIEWS[tab].title}
            </a>
          ))}
        </nav>
        <div class="top-tools">
          <TenantButton need="read" />
          {hasTime && <TimeControl />}
          {hasTime && <IconButton icon="refresh" label="Refresh" onClick={refresh} />}
          {hasTime && <CopyLinkButton />}
          {session.value && <Account />}
        </div>
        <HelpButton />
        <IconButton
          icon="sun"
          label={`Switch to the ${useTheme() === "dark" ? "light" : "dark"} theme`}
          onClick={toggleTheme}
        />
      </header>
      <TenantMismatch />
    </>
  );
}

function TenantMismatch(): VNode | null {
  const text = useStore(tenantMismatch);
  if (!text) return null;
  return (
    <div class="server-warning" role="alert">
      <p class="grow">{text}</p>
      <IconButton icon="close" label="Dismiss the warning" onClick={() => tenantMismatch.set("")} />
    </div>
  );
}

function TimeControl(): VNode {
  return (
    <div class="seg time">
      <ShiftButton direction={-1} />
      <TimePicker class="time-range" value={useRangeText()} onChange={setTimeRange} />
      <ShiftButton direction={1} />
    </div>
  );
}

function ShiftButton({ direction }: { readonly direction: -1 | 1 }): VNode {
  const text = useRangeText();
  const nowMs = useNow();
  const isLater = direction > 0;
  const shifted = shiftRange(resolveRange(text, nowMs), direction, nowMs);
  const isDisabled =
    rangeProblem(shifted, nowMs, useConfig()) !== undefined || (isLater && text.to === "now");
  const shift = (): void => {
    if (!isDisabled) setTimeRange(shifted);
  };
  useShortcut(isLater ? "]" : "[", shift);
  return (
    <IconButton
      class=""
      icon={isLater ? "right" : "left"}
      label={isLater ? "Later" : "Earlier"}
      disabled={isDisabled}
      onClick={shift}
    />
  );
}

/**
 * Copies the page's URL, with relative times such as `now-3h` replaced by Unix times, so that the
 * link still shows the same profiles tomorrow.
 */
function CopyLinkButton(): VNode {
  const params: Record<string, string> = { ...useAddress().params, ...useRangeText() };
  const nowMs = useNow();
  const copy = (): void => {
    const times = ["from", "to", ...SIDE_TIMES].map(
      (name) =>
        [name, parseTime(params[name] ?? "", nowMs, name.endsWith("to") ? "to" : "from") || ""] as const,
    );
    copyText(
      new URL(linkWith(Object.fromEntries(times)), document.baseURI).href,
      "Copied a link with fixed times",
    );
  };
  return (
    <button class="button bare" aria-label="Copy link" title="Copy a link with fixed times" onClick={copy}>
      <Icon name="link" />
      <span class="hide-medium">Copy link</span>
    </button>
  );
}

function HelpButton(): VNode {
  const [isOpen, setOpen] = useState(false);
  useShortcut("?", () => setOpen(true));
  return (
    <>
      <IconButton
        class="button bare square hide-phone"
        icon="help"
        label="Help"
        onClick={() => setOpen(true)}
      />
      {isOpen && (
        <Dialog title="Keyboard shortcuts and colors" onClose={() => setOpen(false)}>
          <Help />
        </Dialog>
      )}
    </>
  );
}
