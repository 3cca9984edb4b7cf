// This module reads bbolt files (etcd's `db`) by random access, and writes them as a stream.

export { type BoltFile, openBolt } from "./bolt-file.ts";
export type { BoltBucket, BoltPair } from "./bucket.ts";
export { BoltError } from "./errors.ts";
export { planBolt } from "./plan-bolt.ts";
