import type { View } from "@hearth/reports/text/address";

/** The URL of the assets, relative to the base path. */
export const ASSET_PATH = "ui/assets";

/** The content types of the assets, by extension. */
export const ASSET_TYPES: Readonly<Record<string, string>> = {
  ".js": "text/javascript; charset=utf-8",
  ".css": "text/css; charset=utf-8",
  ".map": "application/json",
  ".svg": "image/svg+xml",
  ".woff2": "font/woff2",
};

/** The built UI. */
export interface Bundle {
  /**
   * The assets by file name. Each name contains a hash of the content. Compressed copies have the
   * additional extension `.gz` or `.br`.
   */
  readonly files: ReadonlyMap<string, Uint8Array>;
  readonly manifest: Manifest;
}

/**
 * The file names of the assets that the HTML pages link to: the main UI's, and those for operators
 * (see `OPERATOR_PAGES`).
 */
export interface Manifest {
  readonly script: string;
  /** The scripts that each view needs in addition to `script`. */
  readonly viewScripts: Readonly<Record<View, readonly string[]>>;
  readonly style: string;
  readonly font: string;
  readonly icon: string;
  readonly operatorScript: string;
  readonly operatorStyle: string;
}
