export { type KeptLimits, keepLimits, readLimits } from "./keep-limits.ts";
