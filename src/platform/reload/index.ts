export { FileWatcher } from "./file-watcher.ts";
export { readFingerprint, readFingerprintSync } from "./fingerprint.ts";
