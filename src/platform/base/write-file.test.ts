import assert from "node:assert/strict";
import { test } from "node:test";
import { MemoryDisk } from "./testing/memory-disk.ts";
import { writeFile } from "./write-file.ts";

const path = "/dir/file";

test("a power cut at any moment leaves the old file or the new one, complete", async () => {
  for (let cut = 0; ; cut++) {
    const disk = new MemoryDisk();
    await disk.makeDirectory("/dir");
    await disk.syncDirectory("/");
    await writeFile(disk, path, Buffer.from("before"));
    const from = disk.operations;
    disk.configure({ onOperation: ({ number }) => (number === from + cut ? "power-cut" : undefined) });
    const isDone = await writeFile(disk, path, Buffer.from("after")).then(
      () => true,
      () => false,
    );
    for (const unsynced of ["lost", "kept"] as const) {
      const left = disk.crashed({ unsynced });
      const text = String(await left.readFile(path));
      assert.ok(text === "after" || (text === "before" && !isDone), `cut at ${cut}: ${text}`);
      await writeFile(left, path, Buffer.from("again"));
    }
    if (isDone) return;
  }
});
