// The client library with streams, over the gRPC library. Unary calls only need `light`, which loads faster.
export { Client } from "./client.ts";
export { Election, ElectionError } from "./concurrency/election.ts";
export { Mutex, SessionExpired } from "./concurrency/mutex.ts";
export { defaultTtlSeconds, openSession, type Session } from "./concurrency/session.ts";
export { isHalting, StreamLoop } from "./stream-loop.ts";
export { isStaleToken, WatchCanceled } from "./watch/watch-failure.ts";
export type { WatchOptions } from "./watch/watch-options.ts";
export { type ResumableWatch, type WatchCall, type WatchState, WatchStream } from "./watch/watch-stream.ts";
