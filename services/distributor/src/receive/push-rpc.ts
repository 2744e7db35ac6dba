import { shorten } from "@hearth/errors";
import type { PushRequest } from "@hearth/proto/push/v1";
import type { ArrivalReport } from "../arrivals/report.ts";
import { invalidRequest } from "../errors.ts";
import type { PushedProfile } from "../prepare/pprof/prepare-input.ts";
import type { Distributor } from "../push/distributor.ts";
import { requestError } from "../push/push-outcome.ts";

/**
 * The maximum total length of the labels in one request. The labels of a series are counted once
 * per profile, because the main thread hashes and copies them for every profile. The limit is
 * enough for 3,000 profiles, each with 30 labels of 60 characters.
 */
const MAX_LABEL_CHARACTERS = 8 * 2 ** 20;
/** The fixed cost charged for each label, on top of the length of its name and value. */
const LABEL_OVERHEAD_CHARACTERS = 32;

/** Handles `push.v1.PusherService/Push`. The response is empty. */
export async function push(
  request: PushRequest,
  tenant: string,
  distributor: Distributor,
  signal: AbortSignal,
  report: ArrivalReport = {},
): Promise<void> {
  checkLabelSize(request);
  const profiles = profilesOf(request);
  const outcomes = await distributor.push(tenant, profiles, signal, report);
  const error = requestError(outcomes, (index) => {
    const { id = "" } = profiles[index]!;
    return id === "" ? `profile ${index}` : `profile ${index} (id ${shorten(id)})`;
  });
  if (error) throw error;
}

function checkLabelSize({ series }: PushRequest): void {
  let characters = 0;
  for (const { labels, samples } of series) {
    for (const { name, value } of labels)
      characters += samples.length * (name.length + value.length + LABEL_OVERHEAD_CHARACTERS);
    for (const { ID } of samples) characters += ID.length;
  }
  if (characters <= MAX_LABEL_CHARACTERS) return;
  throw invalidRequest(
    `the labels and IDs of all profiles count as ${characters} characters, and the limit is ${MAX_LABEL_CHARACTERS} per request`,
    "send fewer or shorter labels, or fewer profiles per request",
  );
}

function profilesOf({ series }: PushRequest): PushedProfile[] {
  return series.flatMap(({ labels, samples }) => {
    const pairs = labels.map(({ name, value }) => ({ name, value }));
    return samples.map(({ rawProfile, ID }) => ({ labels: pairs, body: rawProfile, id: ID }));
  });
}
