import assert from "node:assert/strict";
import { test } from "node:test";
import { listIgnoredRestrictions } from "./ignored-restrictions.ts";
import { checkSettings } from "./resolve.ts";
import { decodeServiceFile, listFileWarnings } from "./service-files.ts";
import { readServiceSettings } from "./service-settings.ts";
import { type Io, runIn } from "./testing/resolve-in-test.ts";

async function refused(io: Io): Promise<string> {
  const { settings, warnings } = await runIn(io);
  return listIgnoredRestrictions(settings, warnings)
    .map(({ setting }) => setting)
    .join();
}

const inYaml = (text: string): Promise<string> => refused({ argv: ["--config-file=/c"], file: { path: "/c", text } });

/** A start and `--check-config` must agree. */
async function inUnitFile(text: string, encoding: BufferEncoding = "utf8"): Promise<string> {
  const files = [decodeServiceFile("/etcd.conf", Buffer.from(text, encoding))];
  const input = { argv: [], env: {}, readFile: () => Promise.reject(new Error("no file")) };
  const { resolution, warnings } = await checkSettings(input, readServiceSettings(files).environment);
  const errors = listIgnoredRestrictions(resolution!.settings, warnings);
  assert.deepEqual(listIgnoredRestrictions(resolution!.settings, listFileWarnings(files)), errors);
  return errors.map(({ setting }) => setting).join();
}

test("a restriction that systemd ignores stops the start", async () => {
  assert.equal(await inUnitFile("export ETCD_TRUSTED_CA_FILE=/ca"), "trusted-ca-file");
  assert.equal(await inUnitFile("\ufeffETCD_CLIENT_CERT_AUTH=true"), "client-cert-auth");
  assert.equal(await inUnitFile("\ufeffETCD_NAME=a\nETCD_PEER_CRL_FILE=/crl", "utf16le"), "peer-crl-file");
  assert.equal(await inUnitFile("ETCD_PEER-CERT-ALLOWED-CN=a"), "peer-cert-allowed-cn");
});

test("a misspelt or misplaced restriction stops the start", async () => {
  assert.equal(await refused({ env: { ETCD_TRUST_CA_FILE: "/ca" } }), "trusted-ca-file");
  assert.equal(await refused({ env: { ETCD_PEER_CLIENT_CERTAUTH: "1" } }), "peer-client-cert-auth");
  assert.equal(await inUnitFile("ETCD_CLIENT_CRL_FLIE=/crl"), "client-crl-file");
  assert.equal(await inYaml("trusted-ca-file: /ca"), "trusted-ca-file");
  assert.equal(await inYaml("peer-transport-security:\n  trusted_ca_file: /ca"), "peer-trusted-ca-file");
  assert.equal(await inYaml("client-transport-securty:\n  client-cert-auth: true"), "client-cert-auth");
});

test("an ignored line is harmless if it restricts nothing, or if its restriction is in effect", async () => {
  const ca = "ETCD_TRUSTED_CA_FILE=/ca";
  for (const text of [
    "export ETCD_NAME=a\nexport ETCDCTL_CACERT=/ca\nexport TRUSTED_CA_FILE=/ca",
    "export ETCD_CLIENT_CERT_AUTH=false\nexport ETCD_TRUSTED_CA_FILE=\nexport ETCD_HOST_WHITELIST=*",
    `export ${ca}\n${ca}`,
    `export ETCD_CLIENT_CERT_AUTH=true\n${ca}`,
    `# export ${ca}`,
  ]) {
    assert.equal(await inUnitFile(text), "", text);
  }
  assert.equal(await inYaml(`export ${ca}`), "");
});

test("the variables of Kubernetes and of installers do not stop a start", async () => {
  const names = `SERVICE_HOST SERVICE_PORT PORT PORT_2379_TCP_ADDR CLIENT_PORT CLIENT_SERVICE_HOST PEER_SERVICE_PORT
    CA_FILE PEER_CA_FILE CLIENT_CA_FILE CLIENT_CRT_FILE PEER_CRT_FILE CLIENT_CERT CLIENT_CERT_PATH PEER_CLIENT_CERT_PATH
    CA_CERT TRUSTED_CA TRUSTED_CA_DIR TRUSTED_CA_FILE_2 ENDPOINTS HOST_LIST`.split(/\s+/);
  for (const name of names) assert.equal(await refused({ env: { [`ETCD_${name}`]: "/some/value" } }), "", name);
});
