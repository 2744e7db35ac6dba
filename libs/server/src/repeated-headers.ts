import type { IncomingMessage } from "node:http";

const TENANT_HEADER = "x-scope-orgid";

/**
 * Keeps only the first value of a repeated tenant header. Node joins the values of repeated headers
 * with `, `, which would produce an invalid tenant ID.
 */
export function keepFirstTenantHeader(request: IncomingMessage): void {
  if (!request.headers[TENANT_HEADER]?.includes(", ")) return;
  const { rawHeaders } = request;
  const first = rawHeaders.findIndex(
    (name, index) => index % 2 === 0 && name.toLowerCase() === TENANT_HEADER,
  );
  request.headers[TENANT_HEADER] = rawHeaders[first + 1];
}
