import { fromJsonString } from "@bufbuild/protobuf";
import { ListArrivalsResponseSchema, type ListArrivalsResponse } from "@hearth/proto/hearth/v1";

export async function listArrivals(url: string, tenant: string): Promise<ListArrivalsResponse> {
  const response = await fetch(`${url}/hearth.v1.ArrivalsService/ListArrivals`, {
    method: "POST",
    headers: { "content-type": "application/json", "x-scope-orgid": tenant },
    body: "{}",
  });
  return fromJsonString(ListArrivalsResponseSchema, await response.text());
}

/** Sends an upload that is rejected without the help of a worker thread or another process. */
export async function sendInvalidUpload(url: string, tenant: string): Promise<void> {
  const response = await fetch(`${url}/ingest?name=not+valid`, {
    method: "POST",
    headers: { "x-scope-orgid": tenant },
  });
  await response.arrayBuffer();
}
