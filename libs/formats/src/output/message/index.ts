export { encodeJson, encodeMessage } from "./encode-message.ts";
export type { EncodedAnswer } from "./encoded-answer.ts";
export { encodeJsonList } from "./json-list.ts";
