export * from "./backend.ts";
export { isDamage } from "./damage.ts";
export { findAside, moveAside, removeTree } from "./move-aside.ts";
export { openLevelBackend } from "./open-level.ts";
