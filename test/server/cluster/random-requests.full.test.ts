// The random requests of test/sim/replicas in a cluster of an upstream member and two appliances, proposed by each of
// them in turn.
// @mixed-versions

import assert from "node:assert/strict";
import { test } from "node:test";
import { etcdErrors } from "../../../src/platform/base/errors.ts";
import { SeededRandom } from "../../../src/platform/base/testing/seeded-random.ts";
import { testSeed as seed } from "../../../src/platform/base/testing/test-run.ts";
import { etcdserverpb, type MethodDescriptor, services } from "../../../src/wire/protobuf/index.ts";
import { nestTxn } from "../../../src/wire/protobuf/testing/nest-txn.ts";
import { admit } from "../../sim/replicas/admit.ts";
import { Model } from "../../sim/replicas/model.ts";
import { keyValueLine, type Outcome, responseLines } from "../../sim/replicas/outcome.ts";
import { operationsMax, type RandomRequest, RandomRequests } from "../../sim/replicas/random-requests.ts";
import { pick } from "../../sim/world/dice.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import type { ClusterMember } from "../../support/cluster/member.ts";
import { agreement } from "../../support/cluster/observe.ts";
import { waitForClusterVersion } from "../../support/cluster/versions.ts";
import { requireUpstream, upstreamMinor } from "../../support/upstream.ts";

const { Compact, DeleteRange, Put, Range, Txn } = services["etcdserverpb.KV"];
const { LeaseGrant, LeaseRevoke } = services["etcdserverpb.Lease"];
const { Alarm } = services["etcdserverpb.Maintenance"];
const requestCount = 500;

async function send(member: ClusterMember, { fields, depth }: RandomRequest): Promise<Outcome> {
  const call = async <Request, Response>(
    method: MethodDescriptor<Request, Response>,
    request: Request,
    toLines: (response: Response) => string[] = () => [],
  ): Promise<Outcome> => {
    const outcome = await member.client.call(method, request);
    if (outcome.kind === "answered") return { lines: toLines(outcome.response) };
    const { details } = outcome.error;
    const known = Object.entries(etcdErrors).find(([, { message }]) => message === details);
    return { error: known?.[0] ?? details };
  };
  const { put, deleteRange, txn, leaseGrant, leaseRevoke, compaction, alarm } = fields;
  if (put) return call(Put, put, (responsePut) => responseLines({ responsePut }));
  if (deleteRange) {
    return call(DeleteRange, deleteRange, (one) => responseLines({ responseDeleteRange: one }));
  }
  if (leaseGrant) return call(LeaseGrant, leaseGrant);
  if (leaseRevoke) return call(LeaseRevoke, leaseRevoke);
  if (compaction) return call(Compact, compaction);
  if (alarm) return call(Alarm, alarm);
  // An upstream member's response may be nested too deeply for the client.
  const decode = member.isUpstream ? () => etcdserverpb.TxnResponse.create() : Txn.response.decode;
  const method = {
    ...Txn,
    request: { ...Txn.request, encode: () => nestTxn(txn!, depth).txn },
    response: { ...Txn.response, decode },
  };
  return call(method, txn!, (responseTxn) => responseLines({ responseTxn }));
}

/**
 * Upstream members up to 3.6 disagree even with each other about such a transaction, if one of them proposes it: see
 * revision-checks.ts.
 */
function splitsUpstream({ fields: { txn }, depth }: RandomRequest): boolean {
  if (txn === undefined || depth > 0 || upstreamMinor() > 6) return false;
  return [...txn.success, ...txn.failure].some(({ requestRange }) => requestRange?.revision);
}

test(`an upstream member and appliances apply random requests as the model does (seed ${seed})`, async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const members = [
    { kind: "upstream", args: ["--max-txn-ops", `${4 * operationsMax}`] },
    { kind: "appliance" },
    { kind: "appliance" },
  ] as const;
  await Cluster.with({ members }, async (cluster) => {
    const [upstream, , restarted] = cluster.members;
    await waitForClusterVersion(cluster, `3.${upstreamMinor()}.0`);
    const random = new SeededRandom(seed);
    const model = new Model(upstreamMinor() === 4);
    const requests = new RandomRequests(random, { model, ttls: [6_000n] });
    for (let n = 1; n <= requestCount; n++) {
      const request = requests.next();
      const admission = admit(request);
      const isUpstreamSafe = !splitsUpstream(request) && request.depth <= operationsMax;
      if (admission.kind === "upstream only" && !isUpstreamSafe) continue;
      // Upstream's own API lets some invalid requests through, and then panics.
      const isForAll = admission.kind === "accepted" && isUpstreamSafe;
      const receivers = isForAll ? cluster.members : cluster.of("appliance");
      let member = pick(random, receivers);
      if (admission.kind !== "accepted") {
        const error = admission.kind === "invalid" ? admission.error : "TooManyOps";
        assert.deepEqual(await send(member, request), { error }, `request ${n}`);
        if (admission.kind === "invalid") continue;
        member = upstream!;
      }
      const expected = model.apply(request.fields, request.depth);
      const outcome = await send(member, request);
      const what = `request ${n} to ${member.name}: ${JSON.stringify([outcome, expected]).slice(0, 500)}`;
      // Upstream's versions differ in the order of their checks, and in details of responses.
      if (member.isUpstream) assert.equal("error" in outcome, "error" in expected, what);
      else assert.deepEqual(outcome, expected, what);
      if (n % 200 !== 150) continue;
      await restarted!.stop();
      restarted!.start();
      // A member is not healthy while an alarm is raised, and the requests raise some.
      await cluster.leader();
    }
    await agreement(cluster.members);
    const everything = etcdserverpb.RangeRequest.create({ key: Buffer.of(0), rangeEnd: Buffer.of(0) });
    for (const { client, name } of cluster.members) {
      const { header, kvs } = await client.request(Range, everything);
      assert.equal(header?.revision, model.revision, name);
      assert.deepEqual(kvs.map(keyValueLine), model.keyValues.map(keyValueLine), name);
    }
  });
});
