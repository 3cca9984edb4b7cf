// argv -> command table -> exit code. No top-level await: the built program is CommonJS, which starts faster.
import { processIo, redactSecrets, runToEnd } from "../platform/cli/index.ts";
import { runEtcdutl } from "./etcdutl/index.ts";

runToEnd(runEtcdutl(redactSecrets(), processIo()), (exitCode) => {
  process.exitCode = exitCode;
});
