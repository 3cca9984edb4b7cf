// Goal: the commands that the last survivor of a cluster prints bring its undamaged keys back.
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { etcdutlOutput } from "../../bin/etcdutl/etcdutl.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { listFiles, overwrite } from "../../support/data-faults.ts";
import { getText } from "../../support/get-text.ts";
import { ServiceHost } from "../../support/hosts/service-host.ts";
import { ServiceManager } from "../../support/hosts/service-manager.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";

test("a survivor whose WAL and backend have lost the same value is salvaged and restored", async (t) => {
  const directory = await temporaryDirectory(t);
  const services = await ServiceManager.start(t, directory);
  const m1 = (await ServiceHost.start(["m1", "m2", "m3"], { directory, services }))[0]!;
  await m1.put("victim", "older");
  await m1.put("victim", "CANARY".repeat(4_000));
  for (const key of ["a", "b", "c"]) await m1.put(key, "kept");
  for (const name of ["m1", "m2", "m3"]) await services.run("stop", name);
  for (const path of [".seg", ".wal"].flatMap((suffix) => listFiles(m1.dataDir, suffix))) {
    overwrite(path, readFileSync(path).indexOf("CANARY"), Buffer.alloc(512, 7));
  }
  for (const path of listFiles(m1.dataDir, "CURRENT")) writeFileSync(path, "damaged");
  await services.run("start", "m1");
  const dataDir = await eventually("it names the salvage", async () => {
    const { body } = (await getText(`http://${m1.client}/appliance/integrity`, {}))!;
    return /etcdutl snapshot salvage (\S+) salvaged.db && etcdctl restore salvaged.db/.exec(body)?.[1];
  });
  await services.run("stop", "m1");
  const file = join(directory, "salvaged.db");
  assert.match(await etcdutlOutput("snapshot", "salvage", dataDir, file), /lost: "victim"/);
  const { exit, stderr } = await m1.restore(file, "--initial-cluster", `m1=http://${m1.peer}`);
  assert.equal(exit, 0, stderr);
  assert.deepEqual((await m1.content()).keys, ["a=kept (1)", "b=kept (1)", "c=kept (1)"]);
});
