// The guided commands print and do what release 1.3 did.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { commands, recordingOf, transcribe } from "./transcribe.ts";

/** Where release 1.3 was wrong. */
const corrections: Readonly<Record<string, (recorded: string) => string>> = {
  grow: (recorded) => {
    const copies = ["ca.crt", "m3-admin.pem", "m3-backup.pem", "m3.crt", "m3.key", "revoked.crl"];
    const removals = copies.map((name) => `= removed /m1/ca/members/m3/pki/${name}\n`).join("");
    const promotion = /(= MemberPromote m3\n)(= wrote \/m1\/etcd.conf\n.*https:.*\n.*\n)/;
    return recorded.replace(promotion, `$1${removals}$2= removed /m1/out/m3.join\n`);
  },
  move: (recorded) =>
    recorded
      .replace(
        /^Move 1 of 2 .*?its new address\n/ms,
        "$&Note: with 2 voting members, writes are blocked during each restart\n",
      )
      .replace("= MemberUpdate m3 https://127.97.0.13:2380\n", "$&= removed /m1/out/m3.join\n"),
  remove: (recorded) =>
    recorded
      .replace("= exit: killed\n= MemberRemove m3\n", "$&= wrote /m1/etcd.conf.revoking\n")
      .replace("= wrote /m1/pki/revoked.crl\n", "= removed /m1/etcd.conf.revoking\n$&"),
  "enable-tls": (recorded) => recorded.replace("release 1.2 of the appliance, or a later one", "the appliance"),
  restart: (recorded) => recorded.replace(/= wrote \/m1\/state\/etcdctl\/restart-.*\n/, ""),
  recover: (recorded) =>
    recorded
      .replace(/= wrote \/m1\/out\/m2.join\n.*"isSecure":true.*\n/, "")
      .replace(/(it is the leader, at revision) \d+/g, "$1 1000000000")
      .replace(/(which has revision) \d+(:\n {2}1\. write the recovered)/g, "$1 1000000000$2"),
};

for (const command of commands) {
  test(`${command} prints and does what it did in release 1.3`, async () => {
    const correct = corrections[command] ?? String;
    const recorded = readFileSync(recordingOf(command), "utf8")
      .replaceAll("If it may be compromised, run", "Unless you erase it, only a new CA ends its access:")
      .replace(/(?:now run: scp|and on \S+ etcdctl init --from) (\S+).*/g, "$& && rm $1");
    assert.equal(await transcribe(command), correct(recorded));
  });
}
