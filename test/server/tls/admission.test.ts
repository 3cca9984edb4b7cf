// Which clients are accepted based on their certificate's CN and SANs, by the appliance and by upstream etcd.
import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { deriveMachineSerial } from "../../../src/platform/tls/index.ts";
import { type IssuedFiles, TestCa } from "../../../src/platform/tls/testing/test-ca.ts";
import { revocationList } from "../../../src/platform/tls/testing/test-revocations.ts";
import { startSubProgram } from "../../proxy/grpc/support/sub-program.ts";
import { freeAddress, loopbackHost } from "../../support/addresses.ts";
import { Cluster } from "../../support/cluster/cluster.ts";
import { getText } from "../../support/get-text.ts";
import { requireUpstream } from "../../support/upstream.ts";
import { isServed } from "./is-served.ts";

/** For members that connect from 127.0.0.1. */
const memberHosts: readonly (readonly string[])[] = [
  ["127.0.0.1"],
  ["10.0.0.1"],
  ["localhost"],
  ["10.0.0.1", "localhost"],
  ["other.invalid"],
  ["other.invalid", "127.0.0.1"],
  ["*.invalid"],
  [],
];
const clientHosts = [["ok.test"], ["*.test"], ["a.ok.test"], ["other.test", "ok.test"], []];

test("allowed names and CRLs admit the same clients and peers as upstream etcd", async (t) => {
  if (requireUpstream(t, "etcd") === undefined) return;
  const ca = await TestCa.create(t);
  const { caFile, directory } = ca;
  const hosts = [loopbackHost, "127.0.0.1", "localhost", "ok.test"];
  const tls = { caFile, ...(await ca.issue("member", { hosts })) };
  const revoked = await ca.issue("revoked", { hosts });
  const list = join(directory, "revoked.crl");
  await writeFile(list, revocationList(ca, [revoked.certificate.serialNumber]));
  const args = ["--client-cert-allowed-hostname=ok.test", `--client-crl-file=${list}`, `--peer-crl-file=${list}`];
  const issueAll = (side: string, all: readonly (readonly string[])[]) =>
    Promise.all(all.map((some, n) => ca.issue(`${side}-${n}`, { hosts: some })));
  const clients = [...(await issueAll("client", clientHosts)), revoked];
  const members = [...(await issueAll("member", memberHosts)), revoked];
  const outcomes = (kind: "appliance" | "upstream") =>
    Cluster.with({ members: [{ kind, tls }], args }, async ({ members: [member] }) => {
      const ca = await readFile(caFile);
      const send = async (url: string, all: readonly IssuedFiles[]) => {
        const { hostname: host, port } = new URL(url);
        const served: boolean[] = [];
        for (const { cert, key } of all) {
          const own = { ca, cert: await readFile(cert), key: await readFile(key) };
          served.push(await isServed({ host, port: Number(port), ...own }));
        }
        return served;
      };
      return { clients: await send(member!.clientUrl, clients), members: await send(member!.peerUrl, members) };
    });
  const [appliance, upstream] = await Promise.all([outcomes("appliance"), outcomes("upstream")]);
  assert.deepEqual(appliance, upstream);
  assert.deepEqual([upstream.clients.at(-1), upstream.members.at(-1)], [false, false]);
  assert.ok(upstream.clients[0] && upstream.members[0]);
});

test("a revoked certificate or machine is rejected by every listener (GHSA-3wh4-j44w-pg92)", async (t) => {
  const ca = await TestCa.create(t);
  const { caFile, directory } = ca;
  const hosts = [loopbackHost, "127.0.0.1", "localhost"];
  const tls = { caFile, ...(await ca.issue("member", { hosts })) };
  const revoked = { caFile, ...(await ca.issue("revoked", { hosts })) };
  const [lostId, successorId] = ["m1/000000000000000a", "m1/000000000000000b"];
  const lost = { caFile, ...(await ca.issue("lost", { hosts, subject: [["OU", lostId]] })) };
  const successor = { caFile, ...(await ca.issue("successor", { hosts, subject: [["OU", successorId]] })) };
  const list = join(directory, "revoked.crl");
  await writeFile(list, revocationList(ca, [revoked.certificate.serialNumber, deriveMachineSerial(lostId)]));
  const [http, metrics] = [`https://${await freeAddress()}`, `https://${await freeAddress()}`];
  const args = [
    `--listen-client-http-urls=${http}`,
    `--listen-metrics-urls=${metrics}`,
    `--client-crl-file=${list}`,
    `--peer-crl-file=${list}`,
  ];
  await Cluster.with({ members: [{ kind: "appliance", tls }], args }, async ({ members: [member] }) => {
    const nameless = await ca.issue("nameless", { subject: [["O", "proxies"]] });
    const grpcProxy = await startSubProgram(t, "grpc-proxy", [
      ...[`--endpoints=${member!.clientUrl}`, `--cacert=${caFile}`, `--cert=${nameless.cert}`, `--key=${nameless.key}`],
      ...[
        `--cert-file=${tls.cert}`,
        `--key-file=${tls.key}`,
        `--trusted-ca-file=${caFile}`,
        `--client-crl-file=${list}`,
      ],
    ]);
    const versions = [member!.clientUrl, member!.peerUrl, http].map((url) => `${url}/version`);
    for (const url of [...versions, `${metrics}/metrics`, `https://${grpcProxy.address}/proxy/metrics`]) {
      const findStatus = async (tls: typeof lost) => (await getText(url, { tls, withinMs: 30_000 }))?.status;
      const statuses = [await findStatus(successor), await findStatus(revoked), await findStatus(lost)];
      assert.deepEqual(statuses, [200, undefined, undefined], url);
    }
  });
});
