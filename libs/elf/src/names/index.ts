export { DEMANGLER_FILE } from "./demangler.ts";
export { ProfileNames } from "./profile-names.ts";
