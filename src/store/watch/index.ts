export { type CatchUpResult, createWatchHub, type WatchHub } from "./hub.ts";
export { watchedRange } from "./request.ts";
export type { WatchSink, WatchStream } from "./stream.ts";
