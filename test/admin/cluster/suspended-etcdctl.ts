// An `etcdctl` that prints "suspended" after its first durable change, and then waits for SIGCONT.
import { writeSync } from "node:fs";
import { onDurableChange } from "../../../src/admin/durable-changes.ts";
import { runEtcdctl } from "../../../src/bin/etcdctl/index.ts";
import { processIo, runToEnd } from "../../../src/platform/cli/index.ts";
import { ownScript } from "../../support/own-command.ts";

// etcdctl finds etcd next to its own path.
process.argv[1] = ownScript("etcdctl");
let changes = 0;

onDurableChange(() => {
  if (changes++ > 0) return;
  writeSync(1, "suspended\n");
  process.kill(process.pid, "SIGSTOP");
});

runToEnd(runEtcdctl(process.argv.slice(2), processIo()), (exitCode) => process.exit(exitCode));
