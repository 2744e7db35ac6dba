import { typeParam } from "@hearth/reports/text/profile-types";

import { linkTo } from "../address/router.ts";
import type { ServiceInfo, ServiceRow } from "./overview.ts";

export function serviceLink(service: ServiceInfo | ServiceRow): string {
  const typeId = "typeId" in service ? service.typeId : service.typeIds[0];
  return linkTo("service", { service: service.serviceName, type: typeId && typeParam(typeId) });
}
