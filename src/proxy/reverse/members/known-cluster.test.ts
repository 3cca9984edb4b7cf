import assert from "node:assert/strict";
import { test } from "node:test";
import { decodeKnownCluster, encodeKnownCluster, knownFrom, unknownCluster } from "./known-cluster.ts";

test("the saved cluster is read back", () => {
  const known = knownFrom({
    clusterId: 0xcdf818194e3a8c32n,
    members: [
      { id: 2n, peerUrls: ["http://b:2380"], clientUrls: ["http://b:2379"], isLearner: false },
      { id: 1n, peerUrls: ["http://a:2380"], clientUrls: [], isLearner: true },
    ],
  });
  assert.deepEqual(known.peerUrls, ["http://a:2380", "http://b:2380"]);
  assert.deepEqual(decodeKnownCluster(encodeKnownCluster(known)), known);
});

test("the file of upstream etcd's v2 proxy is read", () => {
  assert.deepEqual(decodeKnownCluster('{"PeerURLs":["http://10.0.0.1:2380"]}'), {
    ...unknownCluster,
    clusterId: undefined,
    peerUrls: ["http://10.0.0.1:2380"],
    clientUrls: [],
  });
});

test("anything else is rejected", () => {
  for (const text of ["", "7", '{"PeerURLs":[1]}', '{"PeerURLs":["x"]}', '{"ClusterID":"xyz"}']) {
    assert.throws(() => decodeKnownCluster(text), text);
  }
});
