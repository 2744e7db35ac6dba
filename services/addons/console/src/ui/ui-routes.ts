import { extname } from "node:path";

import { NotFoundError } from "@hearth/errors";
import { combineQueryLimits, type LimitsSource } from "@hearth/limits";
import { systemClock } from "@hearth/runtime";
import { acceptsEncoding, callerOf, needs, type Routes } from "@hearth/server";
import {
  ASSET_PATH,
  ASSET_TYPES,
  type Bundle,
  BundleLoader,
  OPERATOR_PAGES,
  PYROSCOPE_PATHS,
  renderUiPage,
  type ServedPages,
  type UiConfig,
} from "@hearth/ui";
import { VIEW_PATHS, viewAt } from "@hearth/reports/text/address";
import type { FastifyInstance, FastifyReply, FastifyRequest } from "fastify";

import { sendHtml, sendPage } from "../http/pages.ts";
import { handleBrowserRejections, mustSignIn, redirectToSignIn } from "../sign-in/browser-rejections.ts";
import { registerSignInRoutes, sessionOf, type SessionOptions } from "../sign-in/sign-in-routes.ts";
import { SignIn, type SignInDeps } from "../sign-in/sign-in.ts";

interface UiOptions extends SessionOptions {
  readonly loader: BundleLoader;
  readonly limits: LimitsSource;
  /** The path prefix that a reverse proxy removes from requests, if it is configured. */
  readonly baseUrl: string;
}

export interface UiDeps extends Omit<UiOptions, "loader" | "signIn"> {
  /** Undefined without `-auth.file`. */
  readonly signIn: SignInDeps | undefined;
  /**
   * Whether this process serves the APIs for the views (the main UI's tabs, as opposed to the
   * operator pages). A query frontend does.
   */
  readonly hasViews: boolean;
  /** Whether operator pages are served only on the admin port. */
  readonly isAdminExclusive: boolean;
}

const SOURCE_CHECK_MS = 1_000;

/** The encodings of precompressed assets, best first. */
const ENCODINGS = [
  { name: "br", extension: ".br" },
  { name: "gzip", extension: ".gz" },
];

/**
 * Returns the UI's routes for the public port and for the admin port of any process. Add them
 * first, because they also lead browsers from the other routes to the sign-in form.
 */
export function uiRoutes({
  hasViews,
  isAdminExclusive,
  ...deps
}: UiDeps): Record<"public" | "admin", Routes> {
  const loader = new BundleLoader();
  const registerShared = async (app: FastifyInstance, port: "public" | "admin"): Promise<UiOptions> => {
    const options = { ...deps, loader, signIn: deps.signIn && new SignIn(deps.signIn, port) };
    if (options.signIn) handleBrowserRejections(app);
    registerUiSupport(app, options);
    await registerSignInRoutes(app, options);
    return options;
  };
  const registerAdminHome = (app: FastifyInstance, path: string) =>
    app.get(path, needs("monitor"), (_, reply) => sendPage(reply, { type: "admin", hasCluster: hasViews }));
  return {
    async public(app) {
      const options = await registerShared(app, "public");
      if (hasViews) registerUiRoutes(app, options);
      if (!isAdminExclusive) registerAdminHome(app, "/admin");
    },
    async admin(app) {
      await registerShared(app, "admin");
      for (const path of ["/", "/admin"]) registerAdminHome(app, path);
    },
  };
}

/** Serves the page that all views share. */
function registerUiRoutes(app: FastifyInstance, options: UiOptions): void {
  // All views are directly below the root, so a relative base works behind any proxy.
  const baseHref = options.baseUrl ? `${options.baseUrl.replace(/(?<!\/)\/+$/u, "")}${app.prefix}/` : "./";
  for (const path of [...Object.values(VIEW_PATHS), ...PYROSCOPE_PATHS]) {
    app.get(`/${path}`, needs("none"), async (request, reply) => {
      const withSlash = path === "" ? redirectToSlash(request.url) : undefined;
      if (withSlash !== undefined) return reply.redirect(withSlash);
      if (mustSignIn(request, "read")) return redirectToSignIn(reply);
      const { manifest } = await recentBundle(options.loader);
      const config = pageConfig(request, options);
      const session = JSON.stringify(sessionOf(request, options)) ?? "";
      return sendHtml(reply, renderUiPage(manifest, { view: viewAt(path), baseHref, config, session }));
    });
  }
}

/** Serves the assets and settings that the views and the operator pages need, on any port. */
function registerUiSupport(app: FastifyInstance, options: UiOptions): void {
  const { loader } = options;
  // Operator pages link to these fixed names, which redirect to the bundle's files. Rendering an
  // operator page therefore never has to wait for the bundle.
  for (const [name, key] of [
    ["operator.js", "operatorScript"],
    ["operator.css", "operatorStyle"],
    ["icon.svg", "icon"],
  ] as const)
    app.get(`/ui/${name}`, needs("none"), async (_, reply) =>
      reply.redirect(`../${ASSET_PATH}/${(await recentBundle(loader)).manifest[key]}`),
    );
  const roleOf = (path: string) =>
    app.declaredRoutes.find((route) => route.method === "GET" && route.path === `/${path}`)?.role;
  app.get("/ui/pages", needs("none"), ({ raw }): ServedPages => {
    const mayOpen = (path: string): boolean => {
      const role = roleOf(path);
      return role !== undefined && callerOf(raw).may(role);
    };
    return {
      hasViews: mayOpen(VIEW_PATHS.status),
      operatorPaths: Object.keys(OPERATOR_PAGES).filter(mayOpen),
    };
  });
  app.get<{ Params: { name: string } }>(`/${ASSET_PATH}/:name`, needs("none"), async (request, reply) =>
    sendAsset(reply, await loader.current(), request.params.name),
  );
  app.get("/ui/config", needs("read"), (request) => configFor(request, options));
}

/**
 * Returns a redirect target that adds a trailing slash to `url`, or undefined if it has one. Under
 * a path prefix, relative links break without the slash. The redirect is relative too, because a
 * proxy may have added a prefix of its own.
 */
export function redirectToSlash(url: string): string | undefined {
  const [path = ""] = url.split("?", 1);
  if (path.endsWith("/")) return undefined;
  const folder = path.slice(path.lastIndexOf("/") + 1);
  return `${folder}/${url.slice(path.length)}`;
}

function sendAsset(reply: FastifyReply, { files }: Bundle, name: string): FastifyReply {
  const type = ASSET_TYPES[extname(name)];
  if (type === undefined || !files.has(name))
    throw new NotFoundError("this version of the UI has no such file; reload the page");
  const accepted = reply.request.headers["accept-encoding"];
  const encoding = ENCODINGS.find(
    (each) => acceptsEncoding(accepted, each.name) && files.has(name + each.extension),
  );
  if (encoding) void reply.header("Content-Encoding", encoding.name);
  return reply
    .type(type)
    .header("Cache-Control", "public, max-age=31536000, immutable")
    .header("Vary", "Accept-Encoding")
    .header("X-Content-Type-Options", "nosniff")
    .send(files.get(name + (encoding?.extension ?? "")));
}

/**
 * Returns the configuration to embed in the page, or "" if the request has no valid tenant. The UI
 * then asks for it, because a proxy may set the tenant only for calls that fetch data.
 */
function pageConfig(request: FastifyRequest, options: UiOptions): string {
  const caller = callerOf(request.raw);
  return caller.tenants.length > 0 && caller.may("read") ? JSON.stringify(configFor(request, options)) : "";
}

function configFor(request: FastifyRequest, { limits, multitenancyEnabled }: UiOptions): UiConfig {
  const { tenants, problem } = callerOf(request.raw);
  if (problem) throw problem;
  const combined =
    tenants.length > 0 ? combineQueryLimits(tenants.map((tenant) => limits.limitsFor(tenant))) : undefined;
  return {
    multitenancyEnabled,
    tenant: tenants.join("|"),
    maxQueryLengthMs: combined?.maxQueryLengthMs ?? 0,
    maxQueryLookbackMs: combined?.maxQueryLookbackMs ?? 0,
  };
}

const checkedMs = new WeakMap<BundleLoader, number>();

/**
 * Returns the UI's bundle. In a Git clone, the loader rebuilds it if its sources have changed. We
 * throttle that check, because it takes milliseconds and anonymous requests can trigger it.
 */
function recentBundle(loader: BundleLoader): Promise<Bundle> {
  const nowMs = systemClock.monotonicMs();
  if (nowMs - (checkedMs.get(loader) ?? -Infinity) < SOURCE_CHECK_MS) return loader.current();
  checkedMs.set(loader, nowMs);
  return loader.latest();
}
