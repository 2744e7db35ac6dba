import { Store } from "../browser/store.ts";

/** The function under the pointer in a list. Flame graphs fade all other functions. */
export const hoveredInList = new Store<string | undefined>(undefined);

/** The function under the pointer in a flame graph. Lists highlight its rows. */
export const hoveredInGraph = new Store<string | undefined>(undefined);
