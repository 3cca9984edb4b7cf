// Goal: release 1.3 does not know ETCD_AUTO_DISARM_QUOTA_ALARM. It must accept a join file, a settings file and a data
// directory that have traces of it, and the alarm must wait for its unknown size.
import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { buildRelease } from "../../../scripts/upstream/build-release.ts";
import { addresses, Site } from "../../lifecycle/site.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { runCommand } from "../../support/command.ts";
import { type Host, hangTimeout } from "../../support/hosts/host.ts";

test("a member can go back to 1.3 during a quota alarm, which ends after its upgrade", async (t) => {
  const earlier = await buildRelease("288deb66");
  const initFlags = ["--recommended", "ETCD_QUOTA_BACKEND_BYTES=1048576"];
  const site = await Site.create(t, { size: 2, initFlags });
  const [m1, m2] = site.members as [Host, Host];

  const m3 = await site.addHost("m3", addresses[2]!, m1.ports);
  const growing = m1.begin(["cluster", "grow", `m3=${m3.address}`, "--out", m3.directory, "--yes"]);
  await growing.until(/init --from/, hangTimeout.withinMs);
  const init = ["init", "--from", m3.at("m3.join"), "--data-dir", m3.at("data"), "--yes"];
  const { exit, stderr } = await runCommand(`${earlier}ctl`, init, { env: m3.env });
  assert.equal(exit, 0, stderr);
  assert.match(readFileSync(m3.at("etcd.conf"), "utf8"), /^ETCD_AUTO_DISARM_QUOTA_ALARM=true$/m);
  m3.start();
  assert.equal((await growing.end(hangTimeout.withinMs)).exit, 0);

  await assert.rejects(async () => {
    for (let n = 0; n < 20; n++) await m3.ctl("put", "key", "x".repeat(100_000));
  }, /database space exceeded/);
  await m3.stop();
  assert.ok(existsSync(m3.at("data/member/QUOTA-ALARM")));
  m3.start({}, [earlier]);
  const { header } = JSON.parse(await eventually("1.3 serves", () => m3.ctl("get", "-w", "json", "none"), hangTimeout));
  assert.match(m3.log.text, /unrecognized environment variable/);
  await m3.ctl("compaction", "--physical", String(header.revision));
  const hasLogged = (pattern: RegExp) => async () => [m1, m2, m3].some(({ log }) => pattern.test(log.text));
  await eventually("the leader waits for m3", hasLogged(/no report from m3;/), hangTimeout);
  assert.match(await m1.ctl("alarm", "list"), /NOSPACE/);

  await m3.restart();
  await eventually("the alarm ends", hasLogged(/disarmed the NOSPACE alarm/), hangTimeout);
  await eventually("writes resume", () => m1.ctl("put", "key", "fits"), hangTimeout);
});
