export { runEtcdctl } from "./commands.ts";
