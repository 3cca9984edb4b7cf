import assert from "node:assert/strict";
import { test } from "node:test";
import { chooseProgram } from "./choose-program.ts";

function choose(file: string, argv0 = file, requested?: string): string | undefined {
  const chosen = chooseProgram({ execPath: `/opt/etcdctl/${file}`, argv0, requested });
  return chosen && `${chosen.program} as ${chosen.processName}`;
}

test("a copy is the program that its name contains", () => {
  const names = {
    etcd: ["etcd", "etcd.bak", "etcd-3.5", "old-etcd", "etcd-v3.7.4-linux-amd64"],
    etcdctl: ["etcdctl", "etcdctl-3.5", "etcdctl3", "etcdctl_old", "etcd-ctl", "ectl"],
    etcdutl: ["etcdutl", "etcdutl.new", "ETCDUTL"],
  };
  for (const [program, files] of Object.entries(names)) {
    for (const file of files) assert.equal(choose(file), `${program} as ${file}`);
  }
});

test("a symbolic link or exec -a does not change the program", () => {
  assert.equal(choose("etcdctl", "e"), "etcdctl as etcdctl");
  assert.equal(choose("etcdctl", "etcd"), "etcdctl as etcdctl");
  assert.equal(choose("etcd-3.5", "/usr/bin/etcd"), "etcd as etcd");
});

test("a file whose name tells nothing is what it was called, or what is requested", () => {
  assert.equal(choose("4f1c", "bin/etcdutl"), "etcdutl as etcdutl");
  assert.equal(choose("4f1c"), undefined);
  assert.equal(choose("4f1c", "4f1c", "etcdctl"), "etcdctl as etcdctl");
  assert.equal(choose("etcdctl", "etcdctl", "etcd"), "etcd as etcd");
  assert.equal(choose("etcdctl", "etcdctl", "other"), undefined);
});
