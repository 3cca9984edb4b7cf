import assert from "node:assert/strict";
import { test } from "node:test";
import { writeFile } from "../../../platform/base/index.ts";
import { MemoryDisk } from "../../../platform/base/testing/memory-disk.ts";
import { memberPaths } from "../../../store/datadir/layout/index.ts";
import { KeptBackends } from "./kept-backends.ts";

test("kept backends are found beside the store and on its own disk, and damaged ones are not among them", async () => {
  const disk = new MemoryDisk();
  const wanted = ["store.kept-7", "store.kept-diverged-1", "store/kept-diverged-2"];
  for (const name of [...wanted, "store.damaged", "store/damaged"]) await disk.makeDirectory(`/data/member/${name}`);
  await writeFile(disk, "/data/member/REPAIRS", Buffer.alloc(0));
  const kept = new KeptBackends({ disk, dirs: memberPaths("/data") });
  await kept.refresh();
  assert.deepEqual(
    kept.paths,
    wanted.map((name) => `/data/member/${name}`),
  );
});
