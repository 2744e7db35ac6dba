/**
 * A find-and-replace edit that is applied when a source file is loaded. Loading fails unless `find`
 * occurs exactly once in the file.
 */
export interface SourceEdit {
  /** The path of the file, relative to the repository root. */
  readonly file: string;
  readonly find: string;
  readonly replace: string;
}
