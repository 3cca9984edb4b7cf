// The entry point of etcdutl. It avoids top-level await because the built program is CommonJS, which starts faster.
import { processIo, redactSecrets, runToEnd } from "../platform/cli/index.ts";
import { runEtcdutl } from "./etcdutl/index.ts";

runToEnd(runEtcdutl(redactSecrets(), processIo()), (exitCode) => {
  process.exitCode = exitCode;
});
