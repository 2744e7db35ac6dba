import { heap, type Memory } from "@hearth/columns";
import type { ProfileColumns } from "@hearth/profile";
import { pickSymbols } from "@hearth/symbols";

/**
 * Returns a service's profile with only the symbols that the service uses. All services in an
 * upload start out sharing one symbol table, but their profiles are sent to different segment
 * writers. Sending the whole table to every writer would be wasteful: in an export with 60
 * services, each service uses only a few percent of the symbols.
 */
export function withOwnSymbols(profile: ProfileColumns, memory: Memory = heap): ProfileColumns {
  const { samples } = profile;
  const { symbols, remap } = pickSymbols(profile.symbols, samples.stacktrace, memory);
  const stacktrace = memory.uint32(samples.count);
  for (let i = 0; i < stacktrace.length; i++) stacktrace[i] = remap[samples.stacktrace[i]!]!;
  return { ...profile, symbols, samples: { ...samples, stacktrace } };
}
