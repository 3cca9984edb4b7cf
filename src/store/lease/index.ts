export * from "./lessor.ts";
export { loadLessor } from "./load-lessor.ts";
