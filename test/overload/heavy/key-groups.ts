// Heavy clients that read, write and watch keys.
import { setTimeout as sleep } from "node:timers/promises";
import { etcdserverpb, services } from "../../../src/wire/protobuf/index.ts";
import type { Load } from "./load.ts";
import { largeKeys, prefixRange, scratchPrefix, smallKeys } from "./plan.ts";

const { Compare, PutRequest, RangeRequest, RequestOp, TxnRequest, WatchCreateRequest, WatchRequest } = etcdserverpb;
const { Compact, DeleteRange, Put, Range, RangeStream, Txn } = services["etcdserverpb.KV"];
const { Watch } = services["etcdserverpb.Watch"];

const times = <T>(count: number, create: (n: number) => T): T[] => Array.from({ length: count }, (_, n) => create(n));
const coin = (load: Load): boolean => load.below(2) === 0;
const putOp = (fields: Partial<etcdserverpb.PutRequest>) => RequestOp.create({ requestPut: PutRequest.create(fields) });

function anyRange(load: Load) {
  return prefixRange(load.pick([largeKeys.prefix, smallKeys.prefix, "heavy/"]));
}

function rangeWithOptions(load: Load): etcdserverpb.RangeRequest {
  const bound = (): bigint => load.pick([0n, 0n, 0n, BigInt(load.plan.revision)]);
  return RangeRequest.create({
    ...anyRange(load),
    sortOrder: load.pick([0, 1, 2] as const),
    sortTarget: load.pick([0, 1, 2, 3, 4] as const),
    limit: load.pick([0n, 0n, 10n, 5_000n]),
    revision: bound(),
    serializable: coin(load),
    keysOnly: load.below(5) === 0,
    countOnly: load.below(10) === 0,
    minModRevision: load.pick([0n, 2n]),
    maxModRevision: bound(),
    minCreateRevision: load.pick([0n, 2n]),
    maxCreateRevision: bound(),
  });
}

/** Overwrites a few keys, so that events have large previous values. */
function writeEvents(load: Load): void {
  const value = load.value(load.pick([1_000, 100_000, 1_000_000]));
  load.repeat({ workers: [2, 8], reader: "fast", protocol: "grpc" }, async (connection, worker) => {
    await sleep(value.length / 10_000);
    const key = Buffer.from(`${scratchPrefix}events/${worker}`);
    return load.write(value.length, () => connection.call(Put, { key, value }));
  });
}

function watchRequest(load: Load, startRevision: number): etcdserverpb.WatchRequest {
  const createRequest = WatchCreateRequest.create({
    ...prefixRange("heavy/"),
    startRevision: BigInt(startRevision),
    prevKv: load.below(4) > 0,
    fragment: coin(load),
    progressNotify: coin(load),
    filters: load.pick([[], [], [], [0], [1]]),
  });
  return WatchRequest.create({ createRequest });
}

function watch(load: Load): void {
  const requests = times(load.pick([1, 20]), () => watchRequest(load, 0));
  load.repeat({ workers: [5, 100] }, (connection) => connection.stream(Watch, requests));
}

export const keyGroups: Readonly<Record<string, (load: Load) => void>> = {
  lists(load) {
    const request = RangeRequest.create({ ...anyRange(load), serializable: coin(load) });
    const method = load.below(4) === 0 ? RangeStream : Range;
    load.repeat({ workers: [10, 60, 1_000] }, (connection) => connection.call(method, request));
  },
  "sorted-lists"(load) {
    const requests = times(8, () => rangeWithOptions(load));
    load.repeat({ workers: [10, 60, 500] }, (connection, worker) => connection.call(Range, requests[worker % 8]));
  },
  gets(load) {
    const { prefix, count } = load.pick([largeKeys, smallKeys]);
    const serializable = coin(load);
    load.repeat({ workers: [200, 5_000] }, (connection) =>
      connection.call(Range, { key: Buffer.from(`${prefix}${load.below(count)}`), serializable }),
    );
  },
  txns(load) {
    const ranges = times(load.pick([1, 8, 60]), () => RequestOp.create({ requestRange: rangeWithOptions(load) }));
    const compare = times(load.pick([0, 1, 60]), () =>
      Compare.create({ ...anyRange(load), result: 3, target: 3, value: Buffer.from("other") }),
    );
    const reads = coin(load) ? ranges : [RequestOp.create({ requestTxn: TxnRequest.create({ success: ranges }) })];
    const writes = coin(load) ? [] : [putOp({ key: Buffer.from(`${scratchPrefix}txn`) })];
    const request = TxnRequest.create({ compare, success: [...writes, ...reads], failure: reads });
    load.repeat({ workers: [2, 20, 200] }, (connection) => connection.call(Txn, request));
  },
  "large-puts"(load) {
    const value = load.value(load.pick([100_000, 1_400_000]));
    const prevKv = coin(load);
    const requests = times(8, (n) =>
      PutRequest.create({ key: Buffer.from(`${scratchPrefix}put/${n}`), value, prevKv }),
    );
    load.repeat({ workers: [20, 400] }, (connection, worker) =>
      load.write(value.length, () => connection.call(Put, requests[worker % 8])),
    );
  },
  "small-puts"(load) {
    load.repeat({ workers: [500, 10_000] }, (connection, worker) =>
      connection.call(Put, { key: Buffer.from(`${scratchPrefix}small/${worker}`), value: load.value(200) }),
    );
  },
  "kept-values"(load) {
    const prevKv = coin(load);
    const success = times(load.pick([20, largeKeys.count]), (n) =>
      putOp({ key: Buffer.from(`${largeKeys.prefix}${n}`), ignoreValue: true, ignoreLease: coin(load), prevKv }),
    );
    load.repeat({ workers: [1, 4] }, (connection) =>
      load.write(success.length * largeKeys.valueBytes, () => connection.call(Txn, { success })),
    );
    if (coin(load)) watch(load);
  },
  deletes(load) {
    const [keysPerTxn, valueBytes] = load.pick([
      [1, 1_000_000],
      [128, 2_000],
    ] as const);
    const prevKv = load.below(4) > 0;
    load.repeat({ workers: [1, 3], reader: "fast" }, async (connection, worker) => {
      const prefix = `${scratchPrefix}delete/${worker}/`;
      const fill = (txn: number): Promise<boolean> => {
        const value = load.value(valueBytes);
        const success = times(keysPerTxn, (n) => putOp({ key: Buffer.from(`${prefix}${txn}/${n}`), value }));
        return load.write(keysPerTxn * valueBytes, () => connection.call(Txn, { success }));
      };
      for (let txn = 0; txn < 80; txn += 4) await Promise.all(times(4, (n) => fill(txn + n)));
      return connection.call(DeleteRange, { ...prefixRange(prefix), prevKv });
    });
    watch(load);
  },
  watches(load) {
    writeEvents(load);
    watch(load);
  },
  "old-watches"(load) {
    writeEvents(load);
    const requests = times(load.pick([1, 20]), () => watchRequest(load, load.plan.revision));
    load.repeat({ workers: [20, 200] }, async (connection) => {
      await sleep(load.below(load.plan.durationMs * 0.8));
      return connection.stream(Watch, requests);
    });
  },
  "many-watchers"(load) {
    writeEvents(load);
    const isShared = coin(load);
    const requests = times(load.pick([1_000, 20_000]), (n) => {
      const range = isShared ? prefixRange(scratchPrefix) : { key: Buffer.from(`${scratchPrefix}events/${n}`) };
      return WatchRequest.create({ createRequest: WatchCreateRequest.create(range) });
    });
    requests.push(WatchRequest.create({ progressRequest: etcdserverpb.WatchProgressRequest.create() }));
    requests.push(WatchRequest.create({ cancelRequest: etcdserverpb.WatchCancelRequest.create() }));
    load.repeat({ workers: [2, 30] }, (connection) => connection.stream(Watch, requests));
  },
  compactions(load) {
    writeEvents(load);
    const physical = coin(load);
    let revision = Math.max(0, load.plan.compactableRevision - 200);
    load.repeat({ workers: [1, 50] }, (connection) => {
      revision = Math.min(revision + 1, load.plan.compactableRevision);
      return connection.call(Compact, { revision: BigInt(revision), physical });
    });
  },
};
