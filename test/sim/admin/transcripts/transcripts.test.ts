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
    return recorded.replace(/= MemberPromote m3\n(?== wrote \/m1\/etcd.conf\n.*https:)/, `$&${removals}`);
  },
  move: (recorded) =>
    recorded.replace(
      /^Move 1 of 2 .*?its new address\n/ms,
      "$&Note: with 2 voting members, writes are blocked during each restart\n",
    ),
};

for (const command of commands) {
  test(`${command} prints and does what it did in release 1.3`, async () => {
    const correct = corrections[command] ?? String;
    assert.equal(await transcribe(command), correct(readFileSync(recordingOf(command), "utf8")));
  });
}
