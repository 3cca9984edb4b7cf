// An `etcdctl` that kills itself after the first durable change at which no earlier run was killed. Its first argument
// is a file that lists the changes at which earlier runs were killed.
import { appendFileSync, readFileSync } from "node:fs";
import { flushCompileCache } from "node:module";
import { onDurableChange } from "../../../src/admin/durable-changes.ts";
import { runEtcdctl } from "../../../src/bin/etcdctl/index.ts";
import { processIo, runToEnd } from "../../../src/platform/cli/index.ts";
import { ownScript } from "../../support/own-command.ts";

const [file, ...argv] = process.argv.slice(2) as [string, ...string[]];
// etcdctl finds etcd next to its own path.
process.argv[1] = ownScript("etcdctl");
const known = new Set(readFileSync(file, "utf8").split("\n"));

onDurableChange((change) => {
  if (known.has(change)) return;
  appendFileSync(file, `${change}\n`);
  // The next run starts faster with it.
  flushCompileCache();
  process.kill(process.pid, "SIGKILL");
});

runToEnd(runEtcdctl(argv, processIo()), (exitCode) => process.exit(exitCode));
