// `etcdctl`, which ends as by a power cut after the first lasting change that it has never ended after. Its first
// argument is a file with those that it has.
import { appendFileSync, readFileSync } from "node:fs";
import { flushCompileCache } from "node:module";
import { onLastingChange } from "../../../src/admin/durable-changes.ts";
import { runEtcdctl } from "../../../src/bin/etcdctl/index.ts";
import { processIo, runToEnd } from "../../../src/platform/cli/index.ts";
import { ownScript } from "../../support/own-command.ts";

const [file, ...argv] = process.argv.slice(2) as [string, ...string[]];
// It looks for etcd beside itself.
process.argv[1] = ownScript("etcdctl");
const known = new Set(readFileSync(file, "utf8").split("\n"));

onLastingChange((change) => {
  if (known.has(change)) return;
  appendFileSync(file, `${change}\n`);
  // The next run starts faster with it.
  flushCompileCache();
  process.kill(process.pid, "SIGKILL");
});

runToEnd(runEtcdctl(argv, processIo()), (exitCode) => process.exit(exitCode));
