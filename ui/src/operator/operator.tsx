// The script for operator pages. The server renders most of their content as HTML, so that the
// pages also work in processes without a query frontend. This script adds the header and the
// interactive parts.
import "../styles/tokens.css";
import "../styles/base.css";
import "../controls/controls.css";
import "../app/app.css";
import "../server/server.css";
import "./operator.css";

import { render, type VNode } from "preact";

import { Account, NoAccess } from "../account/account.tsx";
import { loadConfig, may, useConfig } from "../api/config.ts";
import { request } from "../api/http.ts";
import type { ServedPages } from "../api/served-pages.ts";
import { session } from "../api/session.ts";
import { useQuery } from "../api/use-query.ts";
import { TenantButton, TenantRequired } from "../app/tenant.tsx";
import { startTheme, startTimeZone, toggleTheme } from "../browser/preferences.ts";
import { IconButton } from "../controls/icon.tsx";
import { Pane } from "../controls/pane.tsx";
import { Toasts } from "../controls/toast.tsx";
import { ChangedSettings, Processes, RejectedPushes, useCluster } from "../server/cluster-sections.tsx";
import { fetchServedPages, ServerNav } from "../server/server-nav.tsx";
import { Stages } from "../server/stages.tsx";
import { Deletions } from "./deletions.tsx";

const TABS = { "./": "Services", compare: "Compare", file: "Open a file", status: "Server" };

function Header(served: ServedPages): VNode {
  return (
    <>
      <header class="top">
        <a class="brand" href={served.hasViews ? "./" : "admin"} aria-label="Hearth">
          <span class="hide-phone">Hearth</span>
        </a>
        <nav aria-label="Views">
          {served.hasViews &&
            Object.entries(TABS).map(([path, title]) => (
              <a key={path} class="tab" href={path} aria-current={path === "status" || undefined}>
                {title}
              </a>
            ))}
        </nav>
        <TenantButton need="delete" />
        <Account />
        <IconButton icon="sun" label="Switch the theme" onClick={toggleTheme} />
      </header>
      <ServerNav {...served} />
      <Toasts />
    </>
  );
}

function ClusterStatus(): VNode {
  return (
    <Pane query={useCluster(true)}>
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

function mount(selector: string, content: VNode): void {
  const element = document.querySelector(selector);
  if (element) render(content, element);
}

startTheme();
startTimeZone();
// The sign-in form has no header, and needs nothing but the theme.
if (document.querySelector("#header")) {
  const [pages, response] = await Promise.all([fetchServedPages(), request("ui/session")]);
  session.set(await response.json());
  mount("#cluster", <ClusterStatus />);
  mount("#deletions", <TenantDeletions />);
  mount("#header", <Header {...pages} />);
}
