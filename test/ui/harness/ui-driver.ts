import type { Browser, BrowserContext, BrowserContextOptions, Page } from "playwright-core";

import { WAIT_TIMEOUT_MS } from "./eventually.ts";
import { recordRequests, settle } from "./network.ts";
import { NOW_UNIX_MS, startServer, type TestServer } from "./servers.ts";

export const SIZES = {
  wide: { width: 1440, height: 900 },
  medium: { width: 1024, height: 768 },
  phone: { width: 390, height: 844 },
};

export interface OpenOptions {
  readonly size?: keyof typeof SIZES;
  readonly theme?: "light" | "dark";
  /** The default is the shop's server. All tests share that server, so none may change its data. */
  readonly server?: { readonly url: string };
  /** The time at which the clock is frozen. The default is `NOW_UNIX_MS`. */
  readonly nowUnixMs?: number;
  readonly context?: BrowserContextOptions;
  /** Runs before the page loads, for example to intercept requests. */
  readonly prepare?: (page: Page) => unknown;
  /**
   * Set this to call `page.route` after the page has loaded. Chromium reports that interception is
   * on before a loaded page knows of it, so the page's next requests could miss the route.
   */
  readonly willRoute?: boolean;
}

/** Opens pages and servers for one test, and collects the errors that the pages report. */
export class UiDriver implements AsyncDisposable {
  readonly #browser: Browser;
  readonly #contexts: BrowserContext[] = [];
  readonly #resources: AsyncDisposable[] = [];
  readonly #errors: string[] = [];
  readonly #allowed: RegExp[] = [];

  constructor(browser: Browser) {
    this.#browser = browser;
  }

  get shopUrl(): string {
    const url = process.env["SHOP_URL"];
    if (url === undefined)
      throw new Error("this test needs the shop's server; run it with npm run suite -- ui");
    return url;
  }

  get pages(): Page[] {
    return this.#contexts.flatMap((context) => context.pages());
  }

  /** Console errors, uncaught exceptions, CSP violations and third-party requests so far. */
  get errors(): string[] {
    return this.#errors.filter((error) => !this.#allowed.some((pattern) => pattern.test(error)));
  }

  /** Declares errors that the test provokes on purpose, such as `/status of 400/`. */
  allowErrors(pattern: RegExp): void {
    this.#allowed.push(pattern);
  }

  /**
   * Opens a path such as `service?service=cart` in a new browser context, and waits until the page
   * has loaded its data.
   */
  async open(path: string, options: OpenOptions = {}): Promise<Page> {
    const { size = "wide", theme = "light" } = options;
    const baseURL = `${options.server?.url ?? this.shopUrl}/`;
    const context = await this.#browser.newContext({
      baseURL,
      viewport: SIZES[size],
      hasTouch: size === "phone",
      colorScheme: theme,
      reducedMotion: "reduce",
      locale: "en-GB",
      timezoneId: "UTC",
      permissions: ["clipboard-read", "clipboard-write"],
      ...options.context,
    });
    this.#contexts.push(context);
    context.setDefaultTimeout(WAIT_TIMEOUT_MS);
    this.#watch(context, new URL(baseURL).origin);
    await context.addInitScript(freezeDate, options.nowUnixMs ?? NOW_UNIX_MS);
    await context.addInitScript(reportCspViolations);
    const page = await context.newPage();
    if (options.willRoute) await page.route("**", (route) => route.fallback());
    await options.prepare?.(page);
    await page.goto(new URL(path, baseURL).href);
    await settle(page);
    return page;
  }

  /** Starts an empty server that runs until the end of the test. */
  async startServer(flags: readonly string[] = []): Promise<TestServer> {
    return this.use(await startServer(flags));
  }

  /** Disposes of the resource at the end of the test, after the pages have been closed. */
  use<T extends AsyncDisposable>(resource: T): T {
    this.#resources.unshift(resource);
    return resource;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.allSettled(this.#contexts.map((context) => context.close()));
    for (const resource of this.#resources) await resource[Symbol.asyncDispose]();
  }

  #watch(context: BrowserContext, origin: string): void {
    context.on("page", recordRequests);
    context.on("weberror", (event) =>
      this.#errors.push(`uncaught: ${event.error().stack || event.error().message}`),
    );
    context.on("console", (message) => {
      if (message.type() === "error")
        this.#errors.push(`console: ${message.text()} (${message.location().url})`);
    });
    context.on("request", (request) => {
      const url = new URL(request.url());
      if (url.protocol !== "data:" && url.origin !== origin)
        this.#errors.push(`third-party request: ${url.href}`);
    });
  }
}

/**
 * Freezes `Date` in the page. We avoid Playwright's fake clock because it also replaces
 * `performance`, which the benchmarks in `test/ui/budgets` need for timing.
 */
function freezeDate(unixMs: number): void {
  Date.now = () => unixMs;
  globalThis.Date = new Proxy(Date, {
    construct: (target, args) => Reflect.construct(target, args.length === 0 ? [unixMs] : args) as Date,
  });
}

function reportCspViolations(): void {
  addEventListener("securitypolicyviolation", (event) =>
    reportError(new Error(`CSP violation: ${event.violatedDirective} blocked ${event.blockedURI}`)),
  );
}
