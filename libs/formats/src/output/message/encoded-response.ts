export interface EncodedResponse {
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** Whether values were clamped because their sum does not fit in a signed 64-bit integer. */
  readonly isClamped: boolean;
  /** A message for the caller if the result is incomplete for another reason. */
  readonly warning?: string;
}
