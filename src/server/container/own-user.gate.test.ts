import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { chownSync, lchownSync, readFileSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, test } from "node:test";
import { needsRoot, SharedTree } from "../../../test/support/other-user.ts";
import { ownUser } from "./own-user.ts";

/**
 * In another process, since it cannot become root again.
 * @returns the user that the server would run as, or the error
 */
function becomeIn(directory: string, argv: readonly string[] = []): string {
  const script = `
    import { becomeOwnUser } from ${JSON.stringify(new URL("own-user.ts", import.meta.url))};
    import { listNeededPaths } from ${JSON.stringify(new URL("needed-paths.ts", import.meta.url))};
    import { runIn } from ${JSON.stringify(new URL("../../platform/config/testing/resolve-in-test.ts", import.meta.url))};
    const { settings } = await runIn({ argv: ${JSON.stringify([`--data-dir=${directory}`, ...argv])} });
    const paths = listNeededPaths(settings);
    console.log(await becomeOwnUser(paths).then(() => process.getuid(), (error) => error.message));
  `;
  const args = ["--input-type=module", "--eval", script];
  return spawnSync(process.execPath, args, { encoding: "utf8" }).stdout.trim();
}

function plantLink(path: string, target: string): void {
  symlinkSync(target, path);
  lchownSync(path, ownUser.uid, ownUser.gid);
}

describe("the container's user gains nothing from what it leaves in a volume", { skip: needsRoot }, () => {
  test("a link to a directory of root aborts startup", async (t) => {
    const tree = await SharedTree.make(t);
    const [roots, data] = [tree.directory("roots", "root"), tree.directory("data", "root")];
    plantLink(join(tree.path, "linked"), roots);
    assert.match(becomeIn(join(tree.path, "linked")), /root does not follow it/);
    plantLink(join(data, "member"), roots);
    assert.match(becomeIn(data), /root does not follow it/);
    assert.equal(statSync(roots).uid, 0);
  });

  test("links among unrelated files are ignored", async (t) => {
    const data = (await SharedTree.make(t)).directory("data", "root", 0o777);
    plantLink(join(data, "notes"), "/missing");
    assert.equal(becomeIn(data), `${ownUser.uid}`);
  });

  test("locking itself out does not make the server run as root", async (t) => {
    const tree = await SharedTree.make(t);
    const [own, roots] = [tree.directory("own", "root", 0o500), tree.directory("roots", "root")];
    for (const directory of [own, roots]) writeFileSync(join(directory, "unrelated"), "");
    chownSync(own, ownUser.uid, ownUser.gid);
    assert.deepEqual([becomeIn(own), becomeIn(roots)], [`${ownUser.uid}`, "0"]);
  });
});

test("the server stays root for everything that only root may use", { skip: needsRoot }, async (t) => {
  const tree = await SharedTree.make(t);
  const [roots, shared] = [tree.directory("roots", "root", 0o755), tree.directory("shared", "root", 0o777)];
  const [key, log] = [join(roots, "jwt.key"), join(shared, "root.log")];
  writeFileSync(key, "", { mode: 0o600 });
  writeFileSync(log, "", { mode: 0o644 });
  const data = join(tree.path, "data");
  const settings = [
    [`--auth-token=jwt,sign-method=RS256,priv-key=${key}`],
    [`--log-outputs=stderr,${roots}/etcd.log`],
    [`--audit-log=${log}`],
    [`--listen-metrics-urls=unix://${roots}/metrics:0`],
  ];
  for (const argv of settings) assert.equal(becomeIn(data, argv), "0", argv.join());
  assert.equal(becomeIn(data, [`--log-outputs=stdout,${shared}/etcd.log,${data}/etcd.log`]), `${ownUser.uid}`);
  // Nothing listens: only the number is compared with the kernel's setting.
  const isPrivileged = Number(readFileSync("/proc/sys/net/ipv4/ip_unprivileged_port_start", "utf8")) > 443;
  assert.equal(becomeIn(data, ["--listen-metrics-urls=http://127.0.0.1:443"]), `${isPrivileged ? 0 : ownUser.uid}`);
  // The user could have replaced this file by a link.
  chownSync(shared, ownUser.uid, ownUser.gid);
  assert.equal(becomeIn(data, [`--audit-log=${log}`]), `${ownUser.uid}`);
});
