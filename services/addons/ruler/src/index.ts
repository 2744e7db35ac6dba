export { rulerApi } from "./api.ts";
export { rulerSettings } from "./config.ts";
