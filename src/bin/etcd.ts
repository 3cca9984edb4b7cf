// The entry point of etcd. It avoids top-level await because the built program is CommonJS, which starts faster.
import { runToEnd } from "../platform/cli/index.ts";
import { runEtcd } from "./etcd/run-etcd.ts";

runToEnd(runEtcd(), (exitCode) => {
  process.exitCode = exitCode;
});
