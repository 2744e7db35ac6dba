export { profileToDot } from "./dot-text.ts";
