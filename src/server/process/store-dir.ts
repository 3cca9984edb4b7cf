import { join } from "node:path";

/** Path of the backend in the data directory, which distinguishes it from upstream etcd's. */
export const storeDir = join("member", "store");
