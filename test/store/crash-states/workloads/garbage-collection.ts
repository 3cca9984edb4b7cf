import { existsSync } from "node:fs";
import { join } from "node:path";
import { etcdserverpb, services } from "../../../../src/wire/protobuf/index.ts";
import { eventually } from "../../../support/cluster/eventually.ts";
import { History } from "../clients/history.ts";
import { Writer } from "../clients/writer.ts";
import { LoneMember } from "../members/lone-member.ts";
import type { Workload } from "../workload.ts";

const { Compact } = services["etcdserverpb.KV"];

const valueBytesMax = 300_000;
const writesAtATime = 20;

/**
 * A segment is sealed, and rewritten in the background after a compaction. Then the member is killed, and its next
 * process rewrites the segment that was left unsealed. A client writes all the time.
 */
export const garbageCollection: Workload = {
  name: "garbage-collection",
  async record(workbench) {
    const member = new LoneMember(workbench, ["--snapshot-count", "50"]);
    const store = join(member.directory.path, "data/member/store");
    const history = new History();
    const writer = new Writer(history, { name: "writer", random: workbench.random, valueBytesMax });
    let server = await member.start();
    const writeUntil = async (segment: string, state: "exists" | "is removed"): Promise<void> => {
      const probe = async (): Promise<boolean> => {
        await writer.write(server.client, state === "exists" ? writesAtATime : 1);
        return existsSync(join(store, segment)) === (state === "exists");
      };
      await eventually(`${segment} ${state}`, probe, { withinMs: 120_000 });
    };

    await writeUntil("000002.seg", "exists");
    const revision = BigInt(history.revisionAcknowledged(Number.POSITIVE_INFINITY));
    await server.client.request(Compact, etcdserverpb.CompactionRequest.create({ revision }));
    await writeUntil("000001.seg", "is removed");
    await server.end("SIGKILL");
    server = await member.start();
    await writeUntil("000002.seg", "is removed");
    await server.end("SIGKILL");

    // Few of all operations create or remove a segment, so some cuts are aimed at them.
    const changes = member.directory.operations().filter((one) => "path" in one && one.path.endsWith(".seg"));
    return { ...member.recording(history), moments: changes.map(({ atMs }) => atMs) };
  },
};
