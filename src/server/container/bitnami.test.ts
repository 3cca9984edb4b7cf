import assert from "node:assert/strict";
import { test } from "node:test";
import { isYes, requireRootPassword, translateBitnami, withFileContents } from "./bitnami.ts";

test("Bitnami's variables bring its defaults, and given values override them", () => {
  const { env, notes } = translateBitnami({ ALLOW_NONE_AUTHENTICATION: "yes" }, undefined);
  assert.equal(env.ETCD_DATA_DIR, "/bitnami/etcd/data");
  assert.equal(env.ETCD_LISTEN_CLIENT_URLS, "http://0.0.0.0:2379");
  assert.deepEqual(notes, []);
  const given = { ETCD_ON_K8S: "yes", ETCD_DATA_DIR: "/data" };
  assert.equal(translateBitnami(given, undefined).env.ETCD_DATA_DIR, "/data");
});

test("variables of etcd alone pass unchanged", () => {
  const given = { ETCD_NAME: "m1", PATH: "/bin" };
  assert.deepEqual(translateBitnami(given, undefined).env, given);
});

test("ETCD_CFG_ variables name settings as a configuration file of that image does", () => {
  const given = {
    ETCD_CFG_MAX_TXN_OPS: "7",
    ETCD_CFG_CLIENT_CERT_FILE: "/a",
    ETCD_CFG_CLIENT_CERT_AUTH: "true",
    ETCD_CFG_PEER_KEY_FILE: "/b",
  };
  assert.deepEqual(translateBitnami(given, undefined).env, {
    ETCD_MAX_TXN_OPS: "7",
    ETCD_CERT_FILE: "/a",
    ETCD_CLIENT_CERT_AUTH: "true",
    ETCD_PEER_KEY_FILE: "/b",
  });
});

test("unsupported variables are reported, and script-only variables are not passed on", () => {
  const given = { ETCD_DISASTER_RECOVERY: "yes", ETCD_SNAPSHOTS_DIR: "/s" };
  const { env, notes } = translateBitnami(given, "/opt/etcd.yaml");
  assert.match(notes.join(), /^ETCD_DISASTER_RECOVERY has no effect/);
  assert.deepEqual(env, { ETCD_CONFIG_FILE: "/opt/etcd.yaml" });
});

test("values come from the files that _FILE variables name, except for settings with such names", () => {
  const given = { ETCD_ROOT_PASSWORD_FILE: "/run/secrets/p", ETCD_CERT_FILE: "/c" };
  const read = withFileContents(given, (path) => Buffer.from(`content of ${path}\n`));
  const expected = { ETCD_ROOT_PASSWORD: "content of /run/secrets/p", ETCD_CERT_FILE: "/c" };
  assert.deepEqual(read, expected);
});

test("a password file may come from any editor, and is rejected if characters would be lost", () => {
  const read = (bytes: Buffer) => withFileContents({ ETCD_ROOT_PASSWORD_FILE: "/secret" }, () => bytes);
  for (const encoding of ["utf8", "utf16le"] as const) {
    assert.deepEqual(read(Buffer.from("\ufeffpäss \r\n\r\n", encoding)), { ETCD_ROOT_PASSWORD: "päss " });
  }
  assert.throws(() => read(Buffer.from("päss", "latin1")), /Cannot use \/secret: it is not UTF-8/);
});

test("a switch is on for yes, true and 1", () => {
  assert.deepEqual(["yes", "TRUE", "1", "no", "", undefined].map(isYes), [true, true, true, false, false, false]);
});

test("a missing root password is rejected unless ALLOW_NONE_AUTHENTICATION allows it", () => {
  for (const env of [
    { ALLOW_NONE_AUTHENTICATION: "no" },
    { ALLOW_NONE_AUTHENTICATION: "no", ETCD_ROOT_PASSWORD: "" },
    { ALLOW_NONE_AUTHENTICATION: "yse" },
    { ALLOW_NONE_AUTHENTICATION: "" },
    { ETCD_ROOT_PASSWORD: "" },
    { ETCD_ON_K8S: "yes" },
    withFileContents({ ETCD_ROOT_PASSWORD_FILE: "/run/secrets/empty" }, () => Buffer.from("\n")),
  ]) {
    assert.throws(() => requireRootPassword(env), /ETCD_ROOT_PASSWORD is empty/, JSON.stringify(env));
  }
  for (const env of [
    { ETCD_NAME: "m1" },
    { ALLOW_NONE_AUTHENTICATION: "yes", ETCD_ROOT_PASSWORD: "" },
    { ALLOW_NONE_AUTHENTICATION: "no", ETCD_ROOT_PASSWORD: "secret" },
  ]) {
    assert.doesNotThrow(() => requireRootPassword(env), JSON.stringify(env));
  }
});
