import assert from "node:assert/strict";
import { totalmem } from "node:os";
import { test } from "node:test";
import { findMemoryLimit, memoryLimitBytes } from "./memory.ts";

const machineBytes = 8_000;
const unlimitedV1 = "9223372036854771712";

/** @param files - by their paths below /sys/fs/cgroup */
function limitWith(membership: string | undefined, files: Record<string, string | number>, constrainedBytes = 0) {
  const read = (path: string): string | undefined => {
    if (path === "/proc/self/cgroup") return membership;
    const content = files[path.replace("/sys/fs/cgroup/", "")];
    return content === undefined ? undefined : `${content}\n`;
  };
  return findMemoryLimit({ machineBytes, constrainedBytes, read });
}

test("the lowest limit of a v2 cgroup and its ancestors applies", () => {
  const files = { "memory.max": 3_000, "a/memory.max": "max", "a/b/memory.max": 5_000, "c/memory.max": 10 };
  assert.equal(limitWith("0::/a/b\n", files, 5_000), 3_000);
  assert.equal(limitWith("0::/a/b\n", { ...files, "a/memory.max": 2_000 }), 2_000);
  assert.equal(limitWith("0::/\n", files), 3_000);
});

test("the v1 controller is used where both versions are mounted", () => {
  const files = { "memory/a/memory.limit_in_bytes": 2_000, "memory/a/b/memory.limit_in_bytes": unlimitedV1 };
  assert.equal(limitWith("5:cpu:/\n4:blkio,memory:/a/b\n0::/\n", files), 2_000);
});

test("a v1 container finds the limits inside and above its mount", () => {
  const membership = "4:memory:/docker/id/unit\n";
  assert.equal(limitWith(membership, { "memory/unit/memory.limit_in_bytes": 1_000 }), 1_000);
  assert.equal(limitWith(membership, { "memory/memory.stat": "rss 1\nhierarchical_memory_limit 4000" }), 4_000);
});

test("a soft limit is not a limit", () => {
  assert.equal(limitWith("0::/a\n", { "a/memory.high": 1_000, "a/memory.max": 2_000 }, 1_000), 2_000);
  assert.equal(limitWith("4:memory:/a\n", { "memory/a/memory.soft_limit_in_bytes": 1_000 }, 1_000), machineBytes);
});

test("without readable cgroups, the limit is the one that Node reports, or the machine's memory", () => {
  assert.equal(limitWith(undefined, {}, 2_000), 2_000);
  assert.equal(limitWith(undefined, {}, 2 ** 64), machineBytes);
  assert.equal(limitWith("0::/\n", { "memory.max": 9_000 }), machineBytes);
});

test("this machine has some memory", () => {
  assert.ok(memoryLimitBytes() > 0 && memoryLimitBytes() <= totalmem());
});
