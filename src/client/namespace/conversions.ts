// How requests and responses change in a namespace.
import {
  type etcdserverpb,
  type MethodDescriptor,
  type mvccpb,
  services,
  type v3electionpb,
} from "../../wire/protobuf/index.ts";
import type { Namespace } from "./namespace.ts";

type RequestOp = etcdserverpb.RequestOp;
type RangeResponse = etcdserverpb.RangeResponse;
type TxnRequest = etcdserverpb.TxnRequest;
type TxnResponse = etcdserverpb.TxnResponse;
type KeyValue = mvccpb.KeyValue;

/** Rewrites the encoded requests and responses of one method. */
export interface Conversion {
  readonly request: (bytes: Buffer) => Buffer;
  readonly response: (bytes: Buffer) => Buffer;
  /** The same for decoded messages, which must be of that method. */
  readonly toCluster: <Request>(message: Request) => Request;
  readonly toClient: <Response>(message: Response) => Response;
}

/** Conversions by method path. Other methods need none. */
export function conversionsTo(namespace: Namespace): ReadonlyMap<string, Conversion> {
  if (namespace.isWhole) return new Map();
  const { Range, RangeStream, Put, DeleteRange, Txn } = services["etcdserverpb.KV"];
  const { LeaseTimeToLive } = services["etcdserverpb.Lease"];
  const { Lock, Unlock } = services["v3lockpb.Lock"];
  const { Campaign, Proclaim, Leader, Observe, Resign } = services["v3electionpb.Election"];
  const keys = new Keys(namespace);
  const led = (message: v3electionpb.LeaderResponse) => ({ ...message, kv: keys.shown(message.kv) });
  const named = <Message extends { readonly name: Buffer }>(message: Message): Message => {
    return { ...message, name: namespace.key(message.name) };
  };
  return new Map([
    entry(Range, { request: (message) => namespace.range(message), response: keys.ranged }),
    entry(RangeStream, {
      request: (message) => namespace.range(message),
      response: ({ rangeResponse, ...message }) => ({
        ...message,
        rangeResponse: rangeResponse && keys.ranged(rangeResponse),
      }),
    }),
    entry(Put, { request: keys.put, response: keys.wasPut }),
    entry(DeleteRange, { request: (message) => namespace.range(message), response: keys.wasDeleted }),
    entry(Txn, { request: keys.txn, response: keys.didTxn }),
    entry(LeaseTimeToLive, {
      response: (message) => ({
        ...message,
        keys: message.keys.filter((key) => namespace.has(key)).map((key) => namespace.shown(key)),
      }),
    }),
    entry(Lock, { request: named, response: (message) => ({ ...message, key: namespace.shown(message.key) }) }),
    entry(Unlock, { request: (message) => ({ ...message, key: namespace.key(message.key) }) }),
    entry(Campaign, {
      request: named,
      response: ({ leader, ...message }) => ({
        ...message,
        leader: leader && { ...leader, name: namespace.shown(leader.name), key: namespace.shown(leader.key) },
      }),
    }),
    entry(Proclaim, { request: keys.asLeader }),
    entry(Resign, { request: keys.asLeader }),
    entry(Leader, { request: named, response: led }),
    entry(Observe, { request: named, response: led }),
  ]);
}

/** Converts the keys in message types that several methods share. */
class Keys {
  readonly #namespace: Namespace;

  constructor(namespace: Namespace) {
    this.#namespace = namespace;
  }

  readonly shown = (kv: KeyValue | undefined): KeyValue | undefined =>
    kv && { ...kv, key: this.#namespace.shown(kv.key) };

  readonly ranged = (message: RangeResponse): RangeResponse => ({
    ...message,
    kvs: message.kvs.map((kv) => this.shown(kv)!),
  });

  readonly put = (message: etcdserverpb.PutRequest): etcdserverpb.PutRequest => ({
    ...message,
    key: this.#namespace.key(message.key),
  });

  readonly wasPut = (message: etcdserverpb.PutResponse): etcdserverpb.PutResponse => ({
    ...message,
    prevKv: this.shown(message.prevKv),
  });

  readonly wasDeleted = (message: etcdserverpb.DeleteRangeResponse): etcdserverpb.DeleteRangeResponse => ({
    ...message,
    prevKvs: message.prevKvs.map((kv) => this.shown(kv)!),
  });

  readonly txn = (message: TxnRequest): TxnRequest => ({
    ...message,
    compare: message.compare.map((compare) => this.#namespace.range(compare)),
    success: message.success.map((operation) => this.#operation(operation)),
    failure: message.failure.map((operation) => this.#operation(operation)),
  });

  readonly didTxn = (message: TxnResponse): TxnResponse => ({
    ...message,
    responses: message.responses.map(({ responseRange, responsePut, responseDeleteRange, responseTxn, ...rest }) => ({
      ...rest,
      responseRange: responseRange && this.ranged(responseRange),
      responsePut: responsePut && this.wasPut(responsePut),
      responseDeleteRange: responseDeleteRange && this.wasDeleted(responseDeleteRange),
      responseTxn: responseTxn && this.didTxn(responseTxn),
    })),
  });

  readonly asLeader = <Message extends { readonly leader: v3electionpb.LeaderKey | undefined }>(
    message: Message,
  ): Message => ({
    ...message,
    leader: message.leader && {
      ...message.leader,
      name: this.#namespace.key(message.leader.name),
      key: this.#namespace.key(message.leader.key),
    },
  });

  #operation(operation: RequestOp): RequestOp {
    const { requestRange, requestPut, requestDeleteRange, requestTxn } = operation;
    return {
      ...operation,
      requestRange: requestRange && this.#namespace.range(requestRange),
      requestPut: requestPut && this.put(requestPut),
      requestDeleteRange: requestDeleteRange && this.#namespace.range(requestDeleteRange),
      requestTxn: requestTxn && this.txn(requestTxn),
    };
  }
}

function entry<Request, Response>(
  { path, request, response }: MethodDescriptor<Request, Response>,
  change: { readonly request?: (message: Request) => Request; readonly response?: (message: Response) => Response },
): [string, Conversion] {
  const same = <T>(value: T): T => value;
  const { request: toCluster, response: toClient } = change;
  return [
    path,
    {
      request: toCluster ? (bytes) => request.encode(toCluster(request.decode(bytes))) : same,
      response: toClient ? (bytes) => response.encode(toClient(response.decode(bytes))) : same,
      toCluster: (toCluster ?? same) as Conversion["toCluster"],
      toClient: (toClient ?? same) as Conversion["toClient"],
    },
  ];
}
