// Transactions like those of Kubernetes' storage: keys of 34 bytes with many prefixes, incompressible values of 256
// bytes. A message is copied from a template and then gets its keys and values, so that creating one costs next to
// nothing.
import { randomBytes } from "node:crypto";
import { etcdserverpb } from "../../src/wire/protobuf/index.ts";

const { DeleteRangeRequest, PutRequest, RequestOp, TxnRequest } = etcdserverpb;

export const operationsPerTxn = 128;
const podsPerNamespace = 1_000;
const valueBytes = 256;
const values = randomBytes(1 << 20);
export const everyPod = { key: Buffer.from("/registry/pods/"), rangeEnd: Buffer.from("/registry/pods0") };

function podKey(n: number): string {
  const namespace = String(Math.floor(n / podsPerNamespace)).padStart(5, "0");
  return `/registry/pods/ns-${namespace}/pod-${String(n % podsPerNamespace).padStart(6, "0")}`;
}

interface Template {
  readonly message: Buffer;
  /** Position of the first key, and distance between two keys. */
  readonly first: number;
  readonly step: number;
}

function templateOf(operations: number, operation: etcdserverpb.RequestOp, key: Buffer): Template {
  const success = Array<etcdserverpb.RequestOp>(operations).fill(operation);
  const message = TxnRequest.encode(TxnRequest.create({ success }));
  return { message, first: message.indexOf(key), step: message.length / operations };
}

/** The n-th of the transactions that cover all `pods`, with `operation` applied to each. */
function messagesOf(
  pods: Uint32Array,
  operation: (key: Buffer) => etcdserverpb.RequestOp,
  fill: (message: Buffer, keyEnd: number, pod: number) => void,
): (n: number) => Buffer {
  const key = Buffer.from(podKey(0));
  const whole = templateOf(operationsPerTxn, operation(key), key);
  return (n) => {
    const start = n * operationsPerTxn;
    const operations = Math.min(operationsPerTxn, pods.length - start);
    const { message, first, step } =
      operations === operationsPerTxn ? whole : templateOf(operations, operation(key), key);
    const copy = Buffer.from(message);
    for (let at = 0; at < operations; at++) {
      const pod = pods[start + at]!;
      const keyStart = first + at * step;
      copy.write(podKey(pod), keyStart, "latin1");
      fill(copy, keyStart + key.length, pod);
    }
    return copy;
  };
}

export function podPuts(pods: Uint32Array): (n: number) => Buffer {
  const value = Buffer.alloc(valueBytes);
  const put = (key: Buffer) => RequestOp.create({ requestPut: PutRequest.create({ key, value }) });
  // After the key follow a tag and a length of two bytes.
  return messagesOf(pods, put, (message, keyEnd, pod) => {
    const from = (pod * 251) % (values.length - valueBytes);
    values.copy(message, keyEnd + 3, from, from + valueBytes);
  });
}

export function podDeletes(pods: Uint32Array): (n: number) => Buffer {
  const remove = (key: Buffer) => RequestOp.create({ requestDeleteRange: DeleteRangeRequest.create({ key }) });
  return messagesOf(pods, remove, () => undefined);
}
