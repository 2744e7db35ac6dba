import { expect } from "@jest/globals";
import type { Page } from "playwright-core";

import { NOW_UNIX_MS, settle } from "./harness/index.ts";

export function paramOf(page: Page, name: string): string | null {
  return new URL(page.url()).searchParams.get(name);
}

/** Clicks the first button, link, menu item or option with this name, and waits for the result. */
export async function choose(page: Page, name: string | RegExp): Promise<void> {
  const named = { name, exact: true };
  await page
    .getByRole("button", named)
    .or(page.getByRole("link", named))
    .or(page.getByRole("menuitem", named))
    .or(page.getByRole("listbox").getByRole("option", named))
    .first()
    .click();
  await settle(page);
}

export async function press(page: Page, ...keys: string[]): Promise<void> {
  for (const key of keys) await page.keyboard.press(key);
  await settle(page);
}

/** Pushes a CPU profile that used one core for the last ten seconds. */
export async function pushOneCore(url: string, name: string, tenant = "anonymous"): Promise<void> {
  const until = NOW_UNIX_MS / 1000;
  const query = new URLSearchParams({ name, from: String(until - 10), until: String(until) });
  const response = await fetch(`${url}/ingest?${query.toString()}`, {
    method: "POST",
    headers: { "X-Scope-OrgID": tenant },
    body: "main;work 1000",
  });
  expect(response.status).toBe(200);
}
