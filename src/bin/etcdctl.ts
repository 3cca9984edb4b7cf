// The entry point of etcdctl. It avoids top-level await because the built program is CommonJS, which starts faster.
import { processIo, redactSecrets, runToEnd } from "../platform/cli/index.ts";
import { runEtcdctl } from "./etcdctl/index.ts";

// All output is written by now, so open handles, such as an unread standard input, do not matter.
runToEnd(runEtcdctl(redactSecrets(), processIo()), (exitCode) => process.exit(exitCode));
