export { memoryLogger } from "./memory-logger.ts";
