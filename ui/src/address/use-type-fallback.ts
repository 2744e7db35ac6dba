import { fallbackType } from "@hearth/reports/text/profile-types";
import { useLayoutEffect } from "preact/hooks";

import { setParams } from "./router.ts";

/**
 * Changes the `type` parameter if the service has no profiles of that type, but of a substitute.
 * Returns true until the parameter has changed. The arguments are those of `fallbackType`.
 */
export function useTypeFallback(wanted: string, available: readonly string[]): boolean {
  const type = fallbackType(wanted, available);
  useLayoutEffect(() => {
    if (type) setParams({ type }, { replace: true });
  }, [type]);
  return type !== undefined;
}
