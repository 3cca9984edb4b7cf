export { FileWatcher } from "./file-watcher.ts";
export { readFingerprintSync } from "./fingerprint.ts";
