import { isPartialHeap, knownType } from "@hearth/labels/known-types";

/**
 * Some Java profilers report too little of the live heap to rule out a leak. For their profile
 * types, returns a note that says why, and what helps.
 */
export function blindSpotOf(profileTypeId: string): string | undefined {
  if (!isPartialHeap(profileTypeId)) return undefined;
  if (knownType(profileTypeId)?.scaling === "interval") {
    return (
      "Java's agent reports only objects allocated since its last upload, so a steady leak looks flat. " +
      "To see which code keeps its objects, set PYROSCOPE_UPLOAD_INTERVAL=300s. It tracks at most " +
      "1,024 samples, so also set PYROSCOPE_PROFILER_ALLOC to a thousandth of the heap or more."
    );
  }
  return (
    "Flight Recorder reports only a few old objects, however large the heap is. To see what keeps " +
    "them alive, record with path-to-gc-roots=true, and open the file with the JDK's tools."
  );
}
