import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { cpSync, mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { skipOutsideCi } from "../support/skip.ts";
import { install, missingMicromamba } from "./support/install.ts";

const packages = {
  name: "ansible",
  conda: ["python=3.12", "pip"],
  pip: ["ansible-core==2.19.15", "ansible-lint==26.11.0"],
};

test("ansible-lint finds nothing in the playbook and its role", async (t) => {
  const bin = await install(packages);
  if (bin === undefined) return skipOutsideCi(t, missingMicromamba);
  // It writes a cache into the directory that it checks.
  using copy = mkdtempDisposableSync(join(tmpdir(), "etcd-ansible-"));
  cpSync(join(import.meta.dirname, "../../packaging/ansible"), copy.path, { recursive: true });
  const env = { ...process.env, PATH: `${bin}:${process.env.PATH}`, LC_ALL: "C.UTF-8" };
  const args = ["--offline", "--strict", "--nocolor", "--profile", "production", "site.yml", "roles/etcd"];
  const { status, stdout, stderr } = spawnSync("ansible-lint", args, { cwd: copy.path, env, encoding: "utf8" });
  assert.equal(status, 0, stdout + stderr);
});
