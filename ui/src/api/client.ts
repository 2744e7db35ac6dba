import type { MessageShape, DescService } from "@bufbuild/protobuf";
import type { QuerierService } from "@hearth/proto/querier/v1";
import type { Json, RequestJson } from "@hearth/reports/text/json";
import { CLIENT_ACCEPT } from "@hearth/reports/text/accept-header";
import { capitalize } from "@hearth/reports/text/names";

import { request } from "./http.ts";

export type Client<Service extends DescService> = <Method extends keyof Service["method"] & string>(
  method: Method,
  message: RequestJson<MessageShape<Service["method"][Method]["input"]>>,
  signal?: AbortSignal,
) => Promise<Json<MessageShape<Service["method"][Method]["output"]>>>;

export const querier = createClient<typeof QuerierService>("querier.v1.QuerierService");

/**
 * Returns a function that calls a service's unary methods with Connect's JSON encoding. Import the
 * service with `import type`, so that the protobuf runtime stays out of the bundle.
 */
export function createClient<Service extends DescService>(serviceName: string): Client<Service> {
  return async (method, message, signal) => {
    const response = await request(`${serviceName}/${capitalize(method)}`, {
      method: "POST",
      headers: { "Content-Type": "application/json", Accept: CLIENT_ACCEPT },
      body: JSON.stringify(message),
      signal: signal ?? null,
    });
    return response.json();
  };
}
