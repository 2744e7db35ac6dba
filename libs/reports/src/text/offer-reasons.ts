/**
 * The server's responses when a client offers to upload a debug file. The protocol has no code for
 * them, so these texts are its constants and must not change. Alloy asks again later only after
 * `in_progress`, profilecli fails only after `disabled`, and our CLI skips a file only after
 * `exists` or `exists_without_lines`.
 */
export const DEBUG_UPLOAD_REASONS = {
  in_progress:
    "A previous upload is still in-progress and not stale yet (only stale uploads can be retried).",
  disabled: "DebugInfo upload disabled",
  granted: "The server does not have this file yet.",
  exists: "The file already exists.",
  exists_without_lines:
    "The file already exists, but has no usable DWARF. To replace it, upload a better file under another name, or delete it first.",
  no_build_id: "Files without a GNU build ID are not stored.",
} as const;
