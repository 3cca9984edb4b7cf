// The client library with streams, over the gRPC library. Unary calls only need `light`, which loads faster.
export { Client } from "./client.ts";
export { Election, ElectionError } from "./concurrency/election.ts";
export { Mutex } from "./concurrency/mutex.ts";
export { defaultTtlSeconds, openSession, type Session } from "./concurrency/session.ts";
export { SessionExpired } from "./concurrency/wait-for-turn.ts";
export { watchOwnership } from "./concurrency/watch-ownership.ts";
export { NamespacedClient } from "./namespaced-client.ts";
export type { StreamClientOptions } from "./stream-connection.ts";
export { WatchCanceled } from "./watch/watch-failure.ts";
export type { WatchOptions } from "./watch/watch-options.ts";
