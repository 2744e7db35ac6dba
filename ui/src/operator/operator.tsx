// The script for the operator pages and the sign-in form. It is separate from that of the views
// (the main UI's tabs), because it also has to work in processes without a query frontend.
import "../styles/tokens.css";
import "../styles/base.css";
import "../controls/controls.css";
import "../app/app.css";
import "../server/server.css";
import "./operator.css";

import { render, type VNode } from "preact";

import { Account, howToGetRole, NoAccess } from "../account/account.tsx";
import { linkToPage, useAddress } from "../address/router.ts";
import { loadConfig, may, useConfig } from "../api/config.ts";
import { request } from "../api/http.ts";
import { fetchServedPages } from "../api/operator-api.ts";
import type { ServedPages } from "../api/served-pages.ts";
import { session } from "../api/session.ts";
import { useQuery } from "../api/use-query.ts";
import { TenantButton, TenantRequired } from "../app/tenant.tsx";
import { useIsPhone } from "../browser/layout.ts";
import { startTheme, startTimeZone, toggleTheme } from "../browser/preferences.ts";
import { IconButton } from "../controls/icon.tsx";
import { Pane } from "../controls/pane.tsx";
import { Toasts } from "../controls/toast.tsx";
import { ChangedSettings, Processes, RejectedPushes, useCluster } from "../server/cluster-sections.tsx";
import { ServerNav } from "../server/server-nav.tsx";
import { Stages } from "../server/stages.tsx";
import { Compaction, CorruptBlocks } from "./block-pages.tsx";
import { Deletions } from "./deletions.tsx";
import { MetastoreClientTest, MetastoreNodes } from "./metastore-pages.tsx";
import type { OperatorPage } from "./page-data.ts";
import { SignIn } from "./sign-in.tsx";

const TABS = {
  "./": "Services",
  functions: "Functions",
  compare: "Compare",
  file: "Open a file",
  status: "Server",
};

function Header(served: ServedPages): VNode {
  const isPhone = useIsPhone();
  // The links change with the tenant in the URL.
  useAddress();
  return (
    <>
      <header class="top">
        <a class="brand" href={linkToPage(served.hasViews ? "./" : "admin")} aria-label="Hearth">
          <span>Hearth</span>
        </a>
        <nav aria-label="Views">
          {served.hasViews &&
            Object.entries(TABS).map(([path, title]) => (
              <a key={path} class="tab" href={linkToPage(path)} aria-current={path === "status" || undefined}>
                {path === "file" && isPhone ? "File" : title}
              </a>
            ))}
        </nav>
        <div class="top-tools">
          <TenantButton need="delete" />
          <Account />
        </div>
        <IconButton icon="sun" label="Switch the theme" onClick={toggleTheme} />
      </header>
      <ServerNav {...served} />
      <Toasts />
    </>
  );
}

function ProcessStatus({ hasCluster }: { readonly hasCluster: boolean }): VNode {
  return (
    <>
      <p class="intro">
        This process: <a href="ready?verbose">readiness</a>, <a href="metrics">metrics</a>,{" "}
        <a href="api/v1/status/config">settings</a>, <a href="api/v1/status/buildinfo">version</a>.
      </p>
      <Pane query={useCluster(hasCluster)}>
        {(cluster) => (
          <>
            <Stages cluster={cluster} />
            <div class="status">
              <div>
                <Processes cluster={cluster} />
                <RejectedPushes cluster={cluster} />
              </div>
              <ChangedSettings />
            </div>
          </>
        )}
      </Pane>
    </>
  );
}

function TenantDeletions(): VNode {
  const { tenant } = useConfig();
  return (
    <Pane query={useQuery(["config"], () => loadConfig("delete"))}>
      {() => {
        if (!may("delete")) return <NoAccess need="delete" />;
        return tenant ? <Deletions key={tenant} /> : <TenantRequired need="delete" />;
      }}
    </Pane>
  );
}

function Forbidden({ reason, signInUrl }: Record<"reason" | "signInUrl", string>): VNode {
  return (
    <p class="intro">
      {reason} {howToGetRole()}, or <a href={signInUrl}>sign in as somebody else</a>.
    </p>
  );
}

function contentOf(page: OperatorPage): [title: string, content: VNode] {
  switch (page.type) {
    case "admin":
      return ["Status", <ProcessStatus {...page} />];
    case "metastore-nodes":
      return ["Metastore nodes", <MetastoreNodes />];
    case "metastore-client-test":
      return ["Metastore client test", <MetastoreClientTest />];
    case "compaction":
      return ["Compaction and retention", <Compaction />];
    case "corrupt-blocks":
      return ["Corrupt blocks", <CorruptBlocks {...page} />];
    case "deletions":
      return ["Deletions", <TenantDeletions />];
    case "forbidden":
      return ["You may not do this", <Forbidden {...page} />];
    default:
      return ["Sign in", <SignIn {...page} />];
  }
}

startTheme();
startTimeZone();
const page = JSON.parse(document.body.dataset["page"]!) as OperatorPage;
const [title, content] = contentOf(page);
document.title = `${title} – Hearth`;
if (page.type === "sign-in") render(content, document.body);
else {
  const [served, response] = await Promise.all([fetchServedPages(), request("ui/session")]);
  session.set(await response.json());
  render(
    <>
      <Header {...served} />
      <main class="page">
        <h1>{title}</h1>
        {content}
      </main>
    </>,
    document.body,
  );
}
