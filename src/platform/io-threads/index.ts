export { IoThreads } from "./io-threads.ts";
export { planThreads } from "./plan.ts";
