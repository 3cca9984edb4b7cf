export { type CatchUpResult, createWatchHub, type WatchHub } from "./hub.ts";
export type { LargeOutput, LargeRevision } from "./large-revision.ts";
export { watchedRange } from "./request.ts";
export { sizeOfWatcher, type WatchSink, type WatchStream } from "./stream.ts";
