export { fixedLimits } from "./fixed-limits.ts";
