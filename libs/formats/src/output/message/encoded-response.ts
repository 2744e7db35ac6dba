export interface EncodedResponse {
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** Whether values were clamped because their sum does not fit in a signed 64-bit integer. */
  readonly isCut: boolean;
  /** Tells the caller what else the result lacks. */
  readonly warning?: string;
}
