import { etcdserverpb, services } from "../../../../src/wire/protobuf/index.ts";
import { History } from "../clients/history.ts";
import { Writer } from "../clients/writer.ts";
import { LoneMember } from "../members/lone-member.ts";
import type { Workload } from "../workload.ts";

const { CompactionRequest, DefragmentRequest } = etcdserverpb;
const { Compact } = services["etcdserverpb.KV"];
const { Defragment } = services["etcdserverpb.Maintenance"];

const rounds = 3;
const writesBetween = 200;
const valueBytesMax = 20_000;
/** Revisions before the newest that stay readable. */
const kept = 50;

/** Compactions and defragmentations while a client keeps writing. */
export const compaction: Workload = {
  name: "compaction",
  async record(workbench) {
    const { random } = workbench;
    const member = new LoneMember(workbench, ["--snapshot-count", "150"]);
    const history = new History();
    const server = await member.start();
    const { client } = server;
    const writer = new Writer(history, { name: "writer", random, valueBytesMax });
    for (let round = 0; round < rounds; round++) {
      await writer.write(client, writesBetween);
      const revision = BigInt(history.revisionAcknowledged(Number.POSITIVE_INFINITY) - kept);
      await Promise.all([
        client.request(Compact, CompactionRequest.create({ revision, physical: true })),
        writer.write(client, writesBetween / 4),
      ]);
      await Promise.all([
        client.request(Defragment, DefragmentRequest.create({})),
        writer.write(client, writesBetween / 4),
      ]);
    }
    await server.end("SIGKILL");
    return member.recording(history);
  },
};
