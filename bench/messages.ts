// The requests of the benchmarks.
import { randomBytes } from "node:crypto";
import { etcdserverpb } from "../src/wire/protobuf/index.ts";

const { Compare, CompareTarget, PutRequest, RangeRequest, RequestOp, TxnRequest } = etcdserverpb;

export const paths = {
  authenticate: "/etcdserverpb.Auth/Authenticate",
  put: "/etcdserverpb.KV/Put",
  range: "/etcdserverpb.KV/Range",
  txn: "/etcdserverpb.KV/Txn",
  watch: "/etcdserverpb.Watch/Watch",
} as const;

const value = randomBytes(256);
const smallValue = Buffer.alloc(20, "v");
/** Cannot be compressed. */
const largeValue = randomBytes(10_000);

export function keyOf(n: number): Buffer {
  return Buffer.from(`bench/key/${String(n).padStart(10, "0")}`);
}

export function withGrpcPrefix(message: Buffer): Buffer {
  const body = Buffer.concat([Buffer.alloc(5), message]);
  body.writeUInt32BE(message.length, 1);
  return body;
}

export function putOfValue(n: number, bytes: Buffer): Buffer {
  return PutRequest.encode(PutRequest.create({ key: keyOf(n), value: bytes }));
}

export function putMessage(n: number): Buffer {
  return putOfValue(n, value);
}

/** One transaction that puts all these keys, with values so small that it fits in one frame. */
export function putsMessage(keys: Uint32Array): Buffer {
  const success = Array.from(keys, (n) =>
    RequestOp.create({ requestPut: PutRequest.create({ key: keyOf(n), value: smallValue }) }),
  );
  return TxnRequest.encode(TxnRequest.create({ success }));
}

/** Like `putMessage`, with a value of 10 KB. */
export function largePutMessage(n: number): Buffer {
  return putOfValue(n, largeValue);
}

export function rangeMessage(n: number): Buffer {
  return RangeRequest.encode(RangeRequest.create({ key: keyOf(n) }));
}

/** Reads every key of `keyOf`. */
export const listMessage: Buffer = RangeRequest.encode(
  RangeRequest.create({ key: Buffer.from("bench/key/"), rangeEnd: Buffer.from("bench/key0") }),
);

export function txnMessage(n: number): Buffer {
  const key = keyOf(n % 10_000);
  const requestRange = RangeRequest.create({ key });
  const requestPut = PutRequest.create({ key, value });
  return TxnRequest.encode(
    TxnRequest.create({
      compare: [Compare.create({ target: CompareTarget.VERSION, result: 1, key, version: -1n })],
      success: [RequestOp.create({ requestRange }), RequestOp.create({ requestPut })],
    }),
  );
}
