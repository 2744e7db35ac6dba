export { encodeJson, encodeMessage } from "./encode-message.ts";
export type { EncodedAnswer } from "./encoded-answer.ts";
