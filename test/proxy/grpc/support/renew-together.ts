import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { etcdserverpb, services } from "../../../../src/wire/protobuf/index.ts";
import { getText } from "../../../support/get-text.ts";
import { startProxiedMember as setUp } from "./proxied-member.ts";

const { LeaseGrant, LeaseKeepAlive, LeaseRevoke } = services["etcdserverpb.Lease"];

/**
 * Renews a lease 300 times at once through a gRPC proxy, and once more after its revocation.
 * @returns the number of renewals that reached the member
 */
export async function renewTogether(t: TestContext): Promise<number> {
  const { member, client } = await setUp(t);
  const request = etcdserverpb.LeaseGrantRequest.create({ ttl: 60n });
  const { id } = await client.request(LeaseGrant, request);
  const renewal = etcdserverpb.LeaseKeepAliveRequest.create({ id });
  const renew = async () => {
    const outcome = await client.exchange(LeaseKeepAlive, renewal);
    assert.equal(outcome.kind, "answered");
    return outcome.kind === "answered" ? outcome.response.ttl : undefined;
  };
  const responses = await Promise.all(Array.from({ length: 300 }, renew));
  assert.deepEqual([...new Set(responses)], [60n]);
  const { body = "" } = (await getText(`http://${member.endpoint}/metrics`)) ?? {};
  const renewed = Number(/^etcd_debugging_lease_renewed_total (\d+)/m.exec(body)?.[1]);
  await client.request(LeaseRevoke, etcdserverpb.LeaseRevokeRequest.create({ id }));
  assert.equal(await renew(), 0n);
  return renewed;
}
