import type { GetLineCostsResponse } from "@hearth/proto/hearth/v1";
import type { SettingsService } from "@hearth/proto/settings/v1";
import type { Json } from "@hearth/reports/text/api";
import { NO_VALUE } from "@hearth/reports/text/names";
import { formatShare } from "@hearth/reports/text/numbers";
import { type ProfileType, profileType, typeNoun } from "@hearth/reports/text/profile-types";
import { groupByFile, MAX_FILES_WITH_SOURCE } from "@hearth/reports/text/source-listing";
import { reportsOnlyFirstLine, shortVersion } from "@hearth/reports/text/verdicts";
import type { VNode } from "preact";
import { useState } from "preact/hooks";

import { setParams, useAddress } from "../address/router.ts";
import { analysisService, createClient } from "../api/client.ts";
import { may } from "../api/config.ts";
import { invalidateQueries, type Query, useQuery } from "../api/use-query.ts";
import { FormError } from "../controls/form.tsx";
import { MenuButton, MenuItem, useCloseMenu } from "../controls/menu.tsx";
import { EmptyState, EstimateCaveat, Pane } from "../controls/pane.tsx";
import { analysisFields, type Selection } from "../selection/selection.ts";
import { causesIn, type EvaluatedEvent, type Version } from "./callees.ts";
import { FileListing } from "./file-listing.tsx";
import { FolderButton } from "./source-folder.tsx";
import { PLACEHOLDERS, templateProblem, type LinkSettings } from "./source-links.ts";

import "./lines.css";

/** More versions than this are offered in a menu. */
const MAX_VERSION_BUTTONS = 3;

const TEMPLATE_SETTING = "hearth.source-url-template";
const FOLDERS_SETTING = "hearth.source-build-folders";

const client = createClient<typeof SettingsService>("settings.v1.SettingsService");

export interface LinesProps {
  readonly selection: Selection;
  readonly functionName: string;
  /** The line to highlight. */
  readonly line?: number | undefined;
  /** The version to show. The default is the newest one that has the function. */
  readonly version?: string | undefined;
  /** Detected changes in usage. The calls that they name as causes of a regression are marked. */
  readonly events?: readonly EvaluatedEvent[] | undefined;
  /** Set for the second listing on a page, which neither scrolls nor has the source buttons. */
  readonly isSecondary?: boolean;
}

export interface FileLinesProps {
  /** A JSON value that identifies the file and its sample type. */
  readonly fileKey: unknown;
  readonly typeId: string;
  readonly load: (functionName: string) => Promise<Costs>;
}

type Costs = Json<GetLineCostsResponse>;

interface ListingProps extends Omit<LinesProps, "selection" | "functionName"> {
  /** The name and type belong to the result, which stays on screen while the next one is loading. */
  readonly query: Query<Costs & { readonly functionName: string; readonly type: ProfileType }>;
  readonly links?: LinkSettings | undefined;
  readonly isFiltered?: boolean;
}

/** Shows what each line of a function costs, beside the source if that is available. */
export function Lines({ selection, functionName, ...rest }: LinesProps): VNode {
  const links = useLinkSettings();
  const request = { ...analysisFields(selection), functionName };
  const query = useQuery(["line costs", request], async (signal) => ({
    ...(await analysisService("getLineCosts", request, signal)),
    functionName,
    type: profileType(selection.typeId),
  }));
  return <Listing {...rest} query={query} links={links} isFiltered={Boolean(selection.filter)} />;
}

/** Like {@link Lines}, for the selected function of a local file. It asks the server for nothing. */
export function FileLines({ fileKey, typeId, load }: FileLinesProps): VNode {
  const functionName = useAddress().get("fn");
  const query = useQuery(["file lines", fileKey, functionName], async () => ({
    ...(await load(functionName)),
    functionName,
    type: profileType(typeId),
  }));
  return <Listing query={query} />;
}

function Listing({ query, links, isFiltered, line, version, events = [], isSecondary }: ListingProps): VNode {
  return (
    <Pane class="lines fill" query={query}>
      {({ versions = [], versionCount = 0, estimate, functionName: name, type }) => {
        const wanted = versions.find((each) => (each.version || NO_VALUE) === version);
        const selected = wanted ?? versions[0];
        if (!selected)
          return (
            <EmptyState title="This function has no samples here">
              <EstimateCaveat estimate={estimate} />
            </EmptyState>
          );
        const files = groupByFile(selected.lines ?? []);
        const scope = selected.version ? ` in version ${shortVersion(selected.version)} alone` : "";
        const meaning = `Percentages are shares of all ${typeNoun(type)}${scope}${isFiltered ? ", after the filters" : ""}`;
        return (
          <>
            <div class="lines-head" title={meaning}>
              {versions.length > 1 && <VersionPicker versions={versions} selected={selected} />}
              {versions.length === 1 && <p class="quiet">{shareOf(selected)} in this function</p>}
              {!isSecondary && <FolderButton />}
              {!isSecondary && links && may("edit") && (
                <MenuButton label="Link to a Git host" button="Link to a Git host" hasFields>
                  <LinkForm settings={links} />
                </MenuButton>
              )}
            </div>
            <div class="lines-body" tabIndex={0} role="group" aria-label="Lines">
              {files.map((file, index) => (
                <FileListing
                  key={JSON.stringify([name, selected.version, file.file])}
                  {...file}
                  functionName={name}
                  version={selected}
                  previous={versions[versions.indexOf(selected) + 1]}
                  samplingInterval={estimate?.samplingInterval}
                  causes={causesIn(events, name, selected)}
                  format={type.isGauge ? undefined : type.formatTotal}
                  wantsSource={index < MAX_FILES_WITH_SOURCE}
                  links={links}
                  isFirst={index === 0 && !isSecondary}
                  highlightedLine={wanted || !version ? line : undefined}
                />
              ))}
              <Notes functionName={name} version={selected} />
              {versionCount > versions.length && (
                <p class="lines-note">To see older versions, choose an earlier time range.</p>
              )}
            </div>
          </>
        );
      }}
    </Pane>
  );
}

function VersionPicker({
  versions,
  selected,
}: {
  readonly versions: readonly Version[];
  readonly selected: Version;
}): VNode {
  const nameOf = ({ version }: Version): string => (version ? shortVersion(version) : "No version");
  // A line number means something only within its version.
  const choose = ({ version }: Version): void =>
    setParams({ version: version || NO_VALUE, line: "" }, { replace: true });
  if (versions.length > MAX_VERSION_BUTTONS)
    return (
      <MenuButton
        label="Version"
        hasChevron
        button={
          <>
            <span class="cut">{nameOf(selected)}</span> · {shareOf(selected)}
          </>
        }
      >
        {versions.map((each) => (
          <MenuItem
            key={each.version}
            isCurrent={each === selected}
            hint={shareOf(each)}
            onSelect={() => choose(each)}
          >
            {nameOf(each)}
          </MenuItem>
        ))}
      </MenuButton>
    );
  return (
    <div class="seg" role="group" aria-label="Version">
      {versions.toReversed().map((each) => (
        <button key={each.version} aria-pressed={each === selected} onClick={() => choose(each)}>
          <span class="cut">{nameOf(each)}</span> <small>· {shareOf(each)}</small>
        </button>
      ))}
    </div>
  );
}

function Notes({
  functionName,
  version,
}: {
  readonly functionName: string;
  readonly version: Version;
}): VNode {
  const hasLines = version.lines?.some(({ line }) => line);
  return (
    <>
      {!hasLines && <p class="lines-note">These profiles have no line numbers for this function.</p>}
      {hasLines && reportsOnlyFirstLine(functionName) && (
        <p class="lines-note">
          By default, Node.js reports only the line on which a function starts, so that line has the cost of
          the whole function. Its calls show where the cost goes.
        </p>
      )}
    </>
  );
}

function shareOf({ functionTotal = 0, profileTotal = 0 }: Version): string {
  return formatShare(functionTotal / profileTotal);
}

/** Returns the tenant's settings, or undefined if they are not available. */
function useLinkSettings(): LinkSettings | undefined {
  return useQuery(["source links"], async (signal) => {
    const { settings = [] } = await client("get", {}, signal);
    const valueOf = (wanted: string): string => settings.find(({ name }) => name === wanted)?.value ?? "";
    const folders = valueOf(FOLDERS_SETTING).split(",");
    return {
      template: valueOf(TEMPLATE_SETTING),
      buildFolders: folders.map((each) => each.trim()).filter(Boolean),
    };
  }).data;
}

function LinkForm({ settings }: { readonly settings: LinkSettings }): VNode {
  const [template, setTemplate] = useState(settings.template);
  const [folders, setFolders] = useState(settings.buildFolders.join(", "));
  const [problem, setProblem] = useState("");
  const close = useCloseMenu();
  const save = async (): Promise<void> => {
    await client("set", { setting: { name: TEMPLATE_SETTING, value: template } });
    await client("set", { setting: { name: FOLDERS_SETTING, value: folders } });
    close();
    invalidateQueries();
  };
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    const found = template && templateProblem(template);
    if (found) setProblem(found);
    else save().catch((error: Error) => setProblem(error.message));
  };
  return (
    <form class="menu-form" onSubmit={onSubmit}>
      <label class="field">
        URL template
        <input value={template} onInput={(event) => setTemplate(event.currentTarget.value.trim())} />
      </label>
      <p class="quiet">Example: {"https://git.example/shop/blob/{ref}/{path}#L{line}"}</p>
      <p class="quiet">Placeholders: {PLACEHOLDERS.map((name) => `{${name}}`).join(" ")}</p>
      <label class="field">
        Build folders
        <input
          value={folders}
          placeholder="/opt/shop, /home/ci"
          onInput={(event) => setFolders(event.currentTarget.value)}
        />
      </label>
      <p class="quiet">These are removed from the start of paths, as are usual ones such as /app.</p>
      <FormError problem={problem} />
      <button class="button">Save for everyone</button>
    </form>
  );
}
