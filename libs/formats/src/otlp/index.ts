export { decodeOtlpExport } from "./binary/decode-export.ts";
export { decodeOtlpExportJson } from "./json/decode-json.ts";
export { convertOtlpExport, DEFAULT_CONVERT_LIMITS, type ConvertOptions } from "./convert/convert-export.ts";
export { type AttributePolicy } from "./convert/attribute-policy.ts";
export type { PartAction, ProfilePart } from "./convert/part-actions.ts";
export { isUnknownService } from "./convert/service-name.ts";
export { buildServices, type ServiceColumns } from "./convert/build-services.ts";
export {
  MAX_REJECTIONS,
  type ConvertedExport,
  type ConvertedProfile,
  type ConvertLimits,
  type ProfileRejection,
  type SkippedProfile,
} from "./convert/converted-export.ts";
export { OUT_OF_RANGE, type OtlpExport } from "./export/otlp-export.ts";
