/** The questions that a release is asked about its data folder, and how to ask them again. */
import { TYPE } from "../../integration/deletion/deletion-client.ts";
import { waitUntil } from "../../support/wait-until.ts";
import { READ_UNIX_MS } from "./frozen-release.ts";

export interface Question {
  readonly tenant: string;
  readonly method: string;
  readonly request: object;
}

/** A question with its answer. A later version may add fields to the answer. */
export interface Answered extends Question {
  readonly answer: Record<string, unknown>;
}

export interface Access {
  readonly url: string;
  readonly token: string;
}

const RANGE = { start: READ_UNIX_MS - 10 * 86_400_000, end: READ_UNIX_MS };
const QUERIER = "querier.v1.QuerierService";
const AD_HOC = "adhocprofiles.v1.AdHocProfileService";
/** The wording of a finding may change, and a deletion goes on while the server runs. */
const CHANGING_FIELDS = new Set(["summary", "state", "touchedBlocks", "pendingObjects", "cleared", "gone"]);

/** Asks about everything that `writeData` stores. */
export async function recordAnswers(access: Access, tenants: readonly string[]): Promise<Answered[]> {
  const ofShop = (method: string, request = {}): Question => ({ tenant: "shop", method, request });
  const query = { ...RANGE, profileTypeID: TYPE, labelSelector: "{}" };
  const [list] = await ask(access, [ofShop(`${AD_HOC}/List`)]);
  const [file] = list!.answer["profiles"] as { id: string }[];
  const answers = await ask(access, [
    ...tenants.flatMap((tenant) =>
      Object.entries({
        SelectMergeStacktraces: { ...query, maxNodes: tenant === "busy" ? 8 : 100 },
        SelectSeries: { ...query, step: 3600, groupBy: ["service_name", "pod"] },
        Series: { ...RANGE, matchers: [`{__profile_type__="${TYPE}"}`] },
      }).map(([method, request]) => ({ tenant, method: `${QUERIER}/${method}`, request })),
    ),
    ofShop(`${QUERIER}/SelectMergeSpanProfile`, { ...query, spanSelector: ["00000000000000a1"] }),
    ofShop("hearth.v1.AnalysisService/ListFindings"),
    ofShop("hearth.v1.AnalysisService/ListAcceptances"),
    ofShop("settings.v1.SettingsService/Get"),
    ofShop("settings.v1.RecordingRulesService/ListRecordingRules"),
    ofShop("debuginfo.v1alpha1.DebuginfoService/ListDebuginfo"),
    ofShop(`${AD_HOC}/List`),
    ofShop(`${AD_HOC}/Get`, { id: file!.id }),
    ofShop("hearth.deletion.v1.ProfileDeletionService/ListDeletions"),
  ]);
  return JSON.parse(JSON.stringify(answers), (name, value: unknown) =>
    CHANGING_FIELDS.has(name) ? undefined : value,
  ) as Answered[];
}

/**
 * Asks the questions in order. After a start, an answer fails or carries a warning until the
 * metastore has caught up with the bucket, so each question is repeated until then.
 */
export async function ask({ url, token }: Access, questions: readonly Question[]): Promise<Answered[]> {
  const answers: Answered[] = [];
  for (const { tenant, method, request } of questions) {
    const headers = {
      authorization: `Bearer ${token}`,
      "content-type": "application/json",
      "x-scope-orgid": tenant,
    };
    let [text, warning] = ["", ""];
    const isComplete = async (): Promise<boolean> => {
      const response = await fetch(`${url}/${method}`, {
        method: "POST",
        headers,
        body: JSON.stringify(request),
      });
      [text, warning] = [await response.text(), response.headers.get("x-hearth-warning") ?? ""];
      return response.ok && warning === "";
    };
    await waitUntil(isComplete, { timeoutMs: 60_000, what: () => `${method} answers: ${warning} ${text}` });
    answers.push({ tenant, method, request, answer: JSON.parse(text) as Answered["answer"] });
  }
  return answers;
}
