export { decodeOtlpExport } from "./binary/decode-export.ts";
export { decodeOtlpExportJson } from "./json/decode-json.ts";
export { convertOtlpExport, DEFAULT_CONVERT_LIMITS, type ConvertOptions } from "./convert/convert-export.ts";
export { type AttributePolicy } from "./convert/attributes.ts";
export type { PartAction, ServicePart } from "./convert/part-actions.ts";
export { isUnknownService } from "./convert/service-identity.ts";
export {
  buildServices,
  MAX_REJECTIONS,
  type ConvertedExport,
  type ConvertedProfile,
  type ConvertLimits,
  type ProfileRejection,
  type ServiceColumns,
  type SkippedProfile,
} from "./convert/converted-export.ts";
export { OUT_OF_RANGE, type OtlpExport } from "./export/otlp-export.ts";
