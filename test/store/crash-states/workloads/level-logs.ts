import assert from "node:assert/strict";
import { etcdserverpb, services } from "../../../../src/wire/protobuf/index.ts";
import { History } from "../clients/history.ts";
import { Writer } from "../clients/writer.ts";
import { LoneMember } from "../members/lone-member.ts";
import type { Workload } from "../workload.ts";

const { RoleAdd } = services["etcdserverpb.Auth"];

const rounds = 200;
/** A role's name is stored twice, and LevelDB begins a new log every 2 MiB: some five times in a run. */
const nameBytes = 30_000;

/** LevelDB begins new logs and turns old ones into tables. Keys are not stored in it, so large roles fill it. */
export const levelLogs: Workload = {
  name: "level-logs",
  async record(workbench) {
    const member = new LoneMember(workbench, ["--snapshot-count", "20", "--backend-batch-interval", "5ms"]);
    const history = new History();
    const server = await member.start();
    const writer = new Writer(history, { name: "writer", random: workbench.random, valueBytesMax: 1_000 });
    for (let round = 0; round < rounds; round++) {
      const name = `${round}`.padEnd(nameBytes, ".");
      await server.client.request(RoleAdd, etcdserverpb.AuthRoleAddRequest.create({ name }));
      await writer.write(server.client, 1);
    }
    await server.end("SIGKILL");
    const hasTable = member.directory.operations().some((one) => "path" in one && one.path.endsWith(".ldb"));
    assert.ok(hasTable, "LevelDB has written a table");
    return member.recording(history);
  },
};
