export { FaultyObjectStore, type Fault, type ObjectOperation } from "./faulty-object-store.ts";
export { MemoryObjectStore } from "./memory-object-store.ts";
