import assert from "node:assert/strict";
import { test } from "node:test";
import { FakeServer, unaryHandler } from "../../client/core/testing/fake-server.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import type { MemberReport } from "../observe/member-report.ts";
import { ClusterAccess } from "./cluster-access.ts";

const { HashKV, Status } = services["etcdserverpb.Maintenance"];
const { HashKVResponse, ResponseHeader, StatusResponse } = etcdserverpb;

test("hashes are compared at a newer revision after a compaction has passed the first one", async (t) => {
  let [revision, compactRevision] = [5, 0];
  const getStatus = () => StatusResponse.create({ header: ResponseHeader.create({ revision }) });
  const { endpoint } = await FakeServer.start(t, [
    unaryHandler(Status, getStatus),
    unaryHandler(HashKV, () => {
      const response = HashKVResponse.create({ header: getStatus().header, hash: 1, compactRevision });
      [revision, compactRevision] = [9, 8];
      return response;
    }),
  ]);
  const access = new ClusterAccess({ clientOptions: { endpoints: [endpoint] }, options: { timeoutMs: 30_000 } });
  const member = { shown: "m1", endpoint, status: getStatus() } as MemberReport;
  assert.equal(await access.requireSameData([member, member], 30_000), 9);
});
