import assert from "node:assert/strict";
import { copyFile, readFile, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { TestCa } from "../../../src/platform/tls/testing/test-ca.ts";
import { loopbackHost } from "../../support/addresses.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { Load, longTimeouts } from "../../support/cluster/load.ts";
import type { ClientTls } from "../../support/etcd-client.ts";
import { readAgain } from "./certs-cluster.ts";
import { newConnections } from "./new-connections.ts";

const hosts = [loopbackHost, "127.0.0.1", "localhost"];

/** Replaces files as tools do: atomically, by renaming. */
async function replace(path: string, content: string | Buffer): Promise<void> {
  await writeFile(`${path}.new`, content);
  await rename(`${path}.new`, path);
}

test("certificates and CAs are replaced under load with no failed request, until the old CA is removed", async (t) => {
  const old = await TestCa.create(t, "old");
  const next = await TestCa.createIn(old.directory, "next");
  const [first, second] = [await old.issue("first", { hosts }), await next.issue("second", { hosts })];
  const tls: ClientTls = {
    caFile: join(old.directory, "trusted.pem"),
    cert: join(old.directory, "member.crt"),
    key: join(old.directory, "member.key"),
  };
  await copyFile(old.caFile, tls.caFile);
  await copyFile(first.cert, tls.cert);
  await copyFile(first.key, tls.key);
  const members = [1, 2, 3].map(() => ({ kind: "appliance" as const, tls }));
  await Cluster.with({ members }, async (cluster) => {
    const load = await Load.start(cluster, longTimeouts);
    const everybody = join(old.directory, "both.pem");
    await writeFile(everybody, `${old.certificate}${next.certificate}`);
    const fresh = newConnections(cluster, { ...first, caFile: everybody });
    const change = async (replacing: () => Promise<void>) => {
      await readAgain(cluster.members, replacing);
      await load.goesOn(50);
    };
    await change(async () => replace(tls.caFile, await readFile(everybody)));
    fresh.use({ ...second, caFile: everybody });
    await change(async () => {
      await replace(tls.cert, await readFile(second.cert));
      await load.goesOn(20);
      await replace(tls.key, await readFile(second.key));
    });
    // The load's connections are of the old CA, and do not outlive it.
    assert.equal((await load.finish()).unknown, 0);
    await readAgain(cluster.members, () => replace(tls.caFile, next.certificate.toString()));
    assert.deepEqual((await fresh.end()).failures, []);
    for (const one of cluster.members) one.secure(tls);
    // A member that restarts knows only the new ones.
    const [member] = cluster.members;
    await member!.stop();
    member!.start();
    await member!.ready();
  });
});
