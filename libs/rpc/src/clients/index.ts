export { callerTransport } from "./caller-transport.ts";
export {
  metastoreClients,
  queryBackendClient,
  segmentWriterClient,
  segmentWriterMembers,
  type MetastoreClients,
  type SegmentWriterMember,
} from "./clients.ts";
export { Connection } from "./connection.ts";
export { GroupTransport } from "./group-transport.ts";
export { MetastoreGroup } from "./metastore-group.ts";
export { defaultPoolSettings, ServicePool } from "./service-pool.ts";
export { parseTarget, type Target } from "./target.ts";
