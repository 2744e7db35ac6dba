export { encodeJson, encodeMessage } from "./encode-message.ts";
export type { EncodedResponse } from "./encoded-response.ts";
export { encodeJsonList } from "./json-list.ts";
