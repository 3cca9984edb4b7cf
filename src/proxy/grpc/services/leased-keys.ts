// --experimental-leasing-prefix: proxies with this prefix own keys and serve reads of them locally. A write first
// revokes the ownership of its keys.

import { Namespace } from "../../../client/namespace/index.ts";
import type { Clock } from "../../../platform/base/index.ts";
import { etcdserverpb, type mvccpb, services } from "../../../wire/protobuf/index.ts";
import { proxyLimits } from "../limits.ts";
import type { Forward } from "./forwarding.ts";
import { tryDecode } from "./key-value.ts";
import { type OwnedKeys, revocation } from "./owned-keys.ts";

const { Range, Put, DeleteRange, Txn } = services["etcdserverpb.KV"];
const { AuthEnable } = services["etcdserverpb.Auth"];
const { Compare, CompareResult, CompareTarget, PutRequest, RangeRequest, RequestOp, TxnRequest, TxnResponse } =
  etcdserverpb;
type RequestOp = etcdserverpb.RequestOp;
type Call = Parameters<Forward>[2];

interface Keys {
  readonly key: Buffer;
  readonly rangeEnd: Buffer;
}

interface LeasedKeysDeps {
  readonly clock: Clock;
  /** Forwards within the namespace, which also holds the ownership keys. */
  readonly forward: Forward;
  /** The keys that this proxy owns. */
  readonly owned: OwnedKeys;
}

export function withOwnershipCheck(prefix: string, deps: LeasedKeysDeps): Forward {
  const owners = new Namespace(prefix);
  const { forward, owned } = deps;
  return async (path, message, call) => {
    if (path === Range.path) {
      const request = tryDecode(message, Range.request.decode);
      const known = request && (await owned.serveRead(request, call));
      return known ?? forward(path, message, call);
    }
    // Afterwards the proxy may neither serve its keys nor revoke its lease.
    if (path === AuthEnable.path) await owned.releaseAll();
    const operation = decodeOperation(path, message);
    if (operation === undefined) return forward(path, message, call);
    const written = listWrites([operation]);
    const ranges = written.map((keys) => owners.range(keys));
    const guarded = TxnRequest.encode(
      TxnRequest.create({
        compare: ranges.map((keys) => nobodyOwns(keys)),
        success: [operation],
        failure: ranges.map((keys) => RequestOp.create({ requestRange: RangeRequest.create(keys) })),
      }),
    );
    for (;;) {
      await Promise.all(written.map((keys) => owned.releaseKeys(keys)));
      const response = TxnResponse.decode(await forward(Txn.path, guarded, call));
      if (response.succeeded) return encodeResponse(response);
      const others = response.responses.flatMap(({ responseRange }) => responseRange?.kvs ?? []);
      await Promise.all(others.map((owner) => revokeOwnership(owner, deps, call)));
    }
  };
}

/** Converts a write to a transaction operation. Returns undefined if the request is malformed or writes nothing. */
function decodeOperation(path: string, message: Buffer): RequestOp | undefined {
  const fields = {
    ...(path === Put.path && { requestPut: tryDecode(message, Put.request.decode) }),
    ...(path === DeleteRange.path && { requestDeleteRange: tryDecode(message, DeleteRange.request.decode) }),
    ...(path === Txn.path && { requestTxn: tryDecode(message, TxnRequest.decode) }),
  };
  const operation = RequestOp.create(fields);
  return listWrites([operation]).length === 0 ? undefined : operation;
}

function listWrites(operations: readonly RequestOp[]): readonly Keys[] {
  return operations.flatMap(({ requestPut, requestDeleteRange, requestTxn }) => {
    if (requestPut !== undefined) return [{ key: requestPut.key, rangeEnd: Buffer.alloc(0) }];
    if (requestDeleteRange !== undefined) {
      return [{ key: requestDeleteRange.key, rangeEnd: requestDeleteRange.rangeEnd }];
    }
    return requestTxn === undefined ? [] : listWrites([...requestTxn.success, ...requestTxn.failure]);
  });
}

function nobodyOwns(keys: Keys): etcdserverpb.Compare {
  const facts = { target: CompareTarget.CREATE, result: CompareResult.EQUAL, createRevision: 0n };
  return Compare.create({ ...keys, ...facts });
}

/** The response to the client's own request, with the header of the transaction around it. */
function encodeResponse({ header, responses }: etcdserverpb.TxnResponse): Buffer {
  const { responsePut, responseDeleteRange, responseTxn } = responses[0]!;
  if (responsePut !== undefined) return Put.response.encode({ ...responsePut, header });
  if (responseDeleteRange !== undefined) {
    return DeleteRange.response.encode({ ...responseDeleteRange, header });
  }
  return TxnResponse.encode({ ...responseTxn!, header });
}

/** Resolves when the owner has released the key, or its lease has expired. */
async function revokeOwnership(
  { key, createRevision }: mvccpb.KeyValue,
  { clock, forward }: LeasedKeysDeps,
  call: Call,
): Promise<void> {
  const isOwned = Compare.create({
    key,
    target: CompareTarget.CREATE,
    result: CompareResult.EQUAL,
    createRevision: BigInt(createRevision),
  });
  const requestPut = PutRequest.create({ key, value: revocation, ignoreLease: true });
  const request = TxnRequest.create({ compare: [isOwned], success: [RequestOp.create({ requestPut })] });
  const response = TxnResponse.decode(await forward(Txn.path, TxnRequest.encode(request), call));
  if (!response.succeeded) return;
  const rangeRequest = Range.request.encode(RangeRequest.create({ key }));
  while (!call.isCancelled) {
    const { kvs } = Range.response.decode(await forward(Range.path, rangeRequest, call));
    if (kvs[0]?.createRevision !== createRevision) return;
    await new Promise<void>((resolve) => {
      clock.after(proxyLimits.ownerPollIntervalMs, resolve);
    });
  }
}
