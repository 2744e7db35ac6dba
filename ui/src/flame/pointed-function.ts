import { Store } from "../browser/store.ts";

/** The function under the pointer in a list. Flame graphs fade all other functions. */
export const pointedInList = new Store<string | undefined>(undefined);

/** The function under the pointer in a flame graph. Lists highlight its rows. */
export const pointedInGraph = new Store<string | undefined>(undefined);
