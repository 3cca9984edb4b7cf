// The storage traffic of a large Kubernetes cluster with three API servers.
import { etcdserverpb, services } from "../../src/wire/protobuf/index.ts";
import { type Call, randomBelow, randomValue, type Traffic } from "./traffic.ts";

const { Compare, CompareResult, CompareTarget, PutRequest, RangeRequest, RequestOp, TxnRequest } = etcdserverpb;
const { Put, Range, Txn } = services["etcdserverpb.KV"];

const podsPerNode = 25;
/** The most that Kubernetes supports. */
const nodesMax = 5_000;
const namespaces = 500;
const nodeRenewalSeconds = 10;

function podKey(pod: number): Buffer {
  return Buffer.from(`/registry/pods/namespace-${pod % namespaces}/pod-${pod}`);
}

function podPut(pod: number): etcdserverpb.PutRequest {
  return PutRequest.create({ key: podKey(pod), value: randomValue(4 << 10, 12 << 10) });
}

/** As an API server does it: only if the pod is unchanged, and otherwise again. @returns the new revision */
async function updatePod(call: Call, { pod, revision }: { pod: number; revision: number }): Promise<number> {
  const key = podKey(pod);
  const isUnchanged = { key, target: CompareTarget.MOD, result: CompareResult.EQUAL, modRevision: BigInt(revision) };
  const request = TxnRequest.create({
    compare: [Compare.create(isUnchanged)],
    success: [RequestOp.create({ requestPut: podPut(pod) })],
    failure: [RequestOp.create({ requestRange: RangeRequest.create({ key }) })],
  });
  const { header, succeeded, responses } = await call(Txn, request);
  if (succeeded) return header!.revision;
  return updatePod(call, { pod, revision: Number(responses[0]!.responseRange!.kvs[0]!.modRevision) });
}

/** @param keyOrder - Returns every number below `count` once, in another order for each pass. */
export function kubernetesTraffic(pods: number, keyOrder: (count: number, pass: number) => Uint32Array): Traffic {
  const nodes = Math.min(nodesMax, Math.ceil(pods / podsPerNode));
  const revisions = new Float64Array(pods);
  const [created, updated] = [keyOrder(pods, 0), keyOrder(pods, 1)];
  const create = async (call: Call, n: number): Promise<void> => {
    revisions[created[n]!] = (await call(Put, podPut(created[n]!))).header!.revision;
  };
  const update = async (call: Call, n: number): Promise<void> => {
    const pod = updated[n % pods]!;
    revisions[pod] = await updatePod(call, { pod, revision: revisions[pod]! });
  };
  const renewNode = (call: Call, n: number): Promise<unknown> => {
    const key = Buffer.from(`/registry/leases/kube-node-lease/node-${n % nodes}`);
    return call(Put, PutRequest.create({ key, value: randomValue(500, 500) }));
  };
  const get = (call: Call): Promise<unknown> => call(Range, RangeRequest.create({ key: podKey(randomBelow(pods)) }));
  return {
    keys: pods,
    create,
    prefix: "/registry/",
    watchers: 3,
    flows: [
      { kind: "write", perSecond: 200, run: update },
      { kind: "write", perSecond: nodes / nodeRenewalSeconds, run: renewNode },
      { kind: "read", perSecond: 200, run: get },
    ],
  };
}
