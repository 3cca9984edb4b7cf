import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import type { Calls } from "./calls.ts";
import { callOptionNames, rejectUnknown } from "./check-options.ts";
import { checkTtl } from "./lease.ts";
import type { PutOptions, PutResult } from "./types.ts";
import { putResult } from "./write-requests.ts";

const { Put } = services["etcdserverpb.KV"];
const { LeaseGrant } = services["etcdserverpb.Lease"];
const optionNames = ["lease", "ttlSeconds", "withPrevious", ...callOptionNames];

/**
 * With `ttlSeconds`, the grant and the put share the timeout. The lease of a failed put is left to expire, because the
 * put may have been applied.
 * @throws {TypeError} @throws {EtcdError}
 */
export async function put(calls: Calls, request: etcdserverpb.PutRequest, options: PutOptions): Promise<PutResult> {
  rejectUnknown(options, optionNames);
  const { cluster } = calls;
  const { ttlSeconds, signal, timeoutMs } = options;
  let leased = request;
  let spentMs = 0;
  if (ttlSeconds !== undefined) {
    checkTtl(ttlSeconds);
    if (options.lease !== undefined) throw new TypeError("The put options lease and ttlSeconds are mutually exclusive");
    const beganMs = cluster.monotonicMs();
    const grant = etcdserverpb.LeaseGrantRequest.create({ ttl: BigInt(ttlSeconds) });
    leased = { ...request, lease: (await calls.unary(LeaseGrant, grant, { signal, timeoutMs })).id };
    spentMs = cluster.monotonicMs() - beganMs;
  }
  const response = await calls.run(
    (limit) => cluster.unary(Put, leased, { ...limit, timeoutMs: limit.timeoutMs - spentMs }),
    { signal, timeoutMs, isRepeatable: false },
  );
  return putResult(response, response.header?.revision ?? 0);
}
