export { segmentWriterSettings } from "./config.ts";
export { SegmentWriterService } from "./service.ts";
