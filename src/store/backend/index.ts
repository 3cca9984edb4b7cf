export * from "./backend.ts";
export { isDamage } from "./damage.ts";
export { openLevelBackend } from "./open-level.ts";
export { findAside, putAside, removeTree } from "./put-aside.ts";
