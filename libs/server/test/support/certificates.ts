import { join } from "node:path";

const DIR = join(import.meta.dirname, "..", "..", "..", "raft-node", "test", "transport", "certificates");

/** The authority `CA_PATH` has issued `NODE`, but not `UNTRUSTED`. */
export const CA_PATH = join(DIR, "ca.crt");
export const NODE = { certPath: join(DIR, "node.crt"), keyPath: join(DIR, "node.key") };
export const UNTRUSTED = { certPath: join(DIR, "untrusted.crt"), keyPath: join(DIR, "untrusted.key") };
