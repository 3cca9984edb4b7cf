// argv -> command table -> exit code. No top-level await: the built program is CommonJS, which starts faster.
import { keepSecrets, processWorld, runToEnd } from "../platform/cli/index.ts";
import { runEtcdutl } from "./etcdutl/index.ts";

runToEnd(runEtcdutl(keepSecrets(), processWorld()), (exitCode) => {
  process.exitCode = exitCode;
});
