import { join } from "node:path";

/** Place of the key space in the data directory, which distinguishes it from upstream etcd's. */
export const storeDir = join("member", "store");
