import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import type { Cluster } from "./cluster.ts";
import { eventually } from "./eventually.ts";

const { PutRequest } = etcdserverpb;
const { Put } = services["etcdserverpb.KV"];

/** A put that a member sent to the leader just before that died gets no response; the next one does. */
const putWithinMs = 500;

/** @returns the time until each of the other members had acknowledged a put */
export async function killLeader(cluster: Cluster): Promise<number> {
  const leader = await cluster.leader();
  const others = cluster.running.filter((member) => member !== leader);
  const logEnds = others.map((member) => member.logEnd);
  const killedMs = performance.now();
  await leader.kill();
  const request = PutRequest.create({ key: Buffer.from("after"), value: Buffer.from(leader.name) });
  await Promise.all(
    others.map(({ name, client }) =>
      eventually(`a put to ${name} is acknowledged`, async () => {
        const outcome = await client.call(Put, request, { withinMs: putWithinMs });
        return outcome.kind === "answered";
      }),
    ),
  );
  const tookMs = performance.now() - killedMs;
  for (const [place, member] of others.entries()) {
    if (!member.isUpstream) await member.logShows(/the leader is gone/, logEnds[place]!);
  }
  return tookMs;
}
