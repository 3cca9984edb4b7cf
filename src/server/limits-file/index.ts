export { readLimits, type WatchedLimits, watchLimitsFile } from "./watch-limits-file.ts";
