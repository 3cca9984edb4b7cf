import assert from "node:assert/strict";
import { join } from "node:path";
import { services } from "../../../../src/wire/protobuf/index.ts";
import { History } from "../clients/history.ts";
import { Writer } from "../clients/writer.ts";
import { LoneMember } from "../members/lone-member.ts";
import type { Workload } from "../workload.ts";

const { Defragment, Hash } = services["etcdserverpb.Maintenance"];

/** A running member reopens LevelDB, between raft snapshots and beside requests that read a snapshot of the backend. */
export const levelRotation: Workload = {
  name: "level-rotation",
  async record(workbench) {
    const member = new LoneMember(workbench, ["--snapshot-count", "5", "--backend-batch-interval", "1ms"]);
    const history = new History();
    const preload = join(import.meta.dirname, "../../../support/small-level.cjs");
    const server = await member.start({ APPLIANCE_NODE_OPTIONS: `--require=${preload}` });
    const writer = new Writer(history, { name: "writer", random: workbench.random, valueBytesMax: 1_000 });
    for (let round = 0; round < 60; round++) {
      // Each defragmentation adds to LOG and to the manifest.
      await server.client.request(Defragment, Defragment.request.create());
      await Promise.all([server.client.request(Hash, Hash.request.create()), writer.write(server.client, 3)]);
    }
    await server.end("SIGKILL");
    const operations = member.directory.operations();
    // The first two manifests are those of the start.
    const [, , ...rotations] = operations.flatMap((one, at) =>
      one.kind === "create" && /MANIFEST/.test(one.path) ? at : [],
    );
    assert.ok(rotations.length > 0, "LevelDB has been reopened");
    const moments = rotations.flatMap((at) => operations.slice(at - 15, at + 15).map(({ atMs }) => atMs));
    return { ...member.recording(history), moments };
  },
};
