// bbolt files (etcd's `db`), written as a stream and read from anywhere.

export { type BoltFile, openBolt } from "./bolt-file.ts";
export type { BoltBucket, BoltPair } from "./bucket.ts";
export { BoltError } from "./errors.ts";
export { planBolt } from "./plan-bolt.ts";
