import assert from "node:assert/strict";
import { test } from "node:test";
import { rejectionIn, runIn } from "../testing/resolve-in-test.ts";
import { configFileBytesMax, configFileStyle } from "./config-file.ts";

test("the first line that is not ambiguous determines the style", () => {
  const environment = [
    "ETCD_NAME=a",
    "ETCD_NAME\t=a",
    "export\tETCD_NAME=a",
    "\n# x\n; y\n  ETCD_NAME = a",
    "A=b: c\r\n",
  ];
  const yaml = ["name: a", "# ETCD_NAME=a\nname: a=b", "---\nname: a", "", "initial-cluster: a=b"];
  for (const text of environment) assert.equal(configFileStyle(text), "environment", text);
  for (const text of yaml) assert.equal(configFileStyle(text), "yaml", text);
});

test("both styles are read, whatever the name of the file", async () => {
  for (const text of ["name: m1\n", "ETCD_NAME=m1\n"]) {
    const { settings } = await runIn({ argv: ["--config-file=x.cfg"], file: { path: "x.cfg", text } });
    assert.equal(settings.name, "m1");
  }
});

test("a file that cannot be read aborts startup", async () => {
  const error = await rejectionIn({ env: { ETCD_CONFIG_FILE: "/none" } });
  assert.match(error.message, /ENOENT/);
  assert.match(error.message, /value "\/none" from environment ETCD_CONFIG_FILE/);
});

test("a file without settings causes a warning, as the program that wrote it may have failed", async () => {
  for (const text of ["", "# name: m1\n", "---\n"]) {
    const { warnings } = await runIn({ argv: ["--config-file=f"], file: { path: "f", text } });
    assert.deepEqual(
      warnings.map(({ message }) => message),
      ["the configuration file has no settings"],
    );
  }
});

test("a file that is too large or not text aborts startup", async () => {
  const large = { path: "f", text: "#".repeat(configFileBytesMax + 1) };
  assert.match((await rejectionIn({ argv: ["--config-file=f"], file: large })).message, /at most/);
  const latin1 = { path: "f", text: Buffer.from("name: caf\xe9\n", "latin1") };
  assert.match((await rejectionIn({ argv: ["--config-file=f"], file: latin1 })).message, /UTF-8/);
});

/** The name and the data directory from a file with these bytes. */
async function readAs(text: string, encode: (text: string) => Uint8Array): Promise<string[]> {
  const file = { path: "f", text: encode(text) };
  const { settings } = await runIn({ argv: ["--config-file=f"], file });
  return [settings.name, settings.dataDir];
}

const files = {
  YAML: "# Zürich\nname: m1\ndata-dir: /größe\n",
  variables: "# Zürich\nETCD_NAME=m1\nETCD_DATA_DIR=/größe\n",
};
const utf8 = (text: string) => Buffer.from(text);
const littleEndian = (text: string) => Buffer.from(text, "utf16le");
const encodings: Readonly<Record<string, (text: string) => Uint8Array>> = {
  "UTF-8": utf8,
  "UTF-8 with a mark": (text) => utf8(`\ufeff${text}`),
  "UTF-16 with a mark": (text) => littleEndian(`\ufeff${text}`),
  "UTF-16 with a mark, big end first": (text) => littleEndian(`\ufeff${text}`).swap16(),
  "lines that end as on Windows": (text) => utf8(text.replaceAll("\n", "\r\n")),
  "lines that end as on old Macs": (text) => utf8(text.replaceAll("\n", "\r")),
};

for (const [encoding, encode] of Object.entries(encodings)) {
  test(`a file in ${encoding} is read`, async () => {
    for (const text of Object.values(files)) {
      assert.deepEqual(await readAs(text, encode), ["m1", "/größe"]);
    }
  });
}

test("UTF-16 without a byte-order mark is rejected with the cause", async () => {
  const file = { path: "f", text: littleEndian(files.variables) };
  const { message } = await rejectionIn({ argv: ["--config-file=f"], file });
  assert.match(message, /contains zero bytes.*UTF-16 with a byte-order mark/);
});

test("a comment may be in any encoding, and a value that is not UTF-8 is named with its line", async () => {
  // "成员 " in GBK, whose second bytes may be letters and backslashes.
  const gbk = Buffer.from([0x23, 0xb3, 0xc9, 0xd4, 0xb1, 0x81, 0x5c, 0x0a]);
  for (const text of ["name: m1\ndata-dir: /x\n", "ETCD_NAME=m1\nETCD_DATA_DIR=/x\n"]) {
    assert.deepEqual(await readAs(text, (t) => Buffer.concat([gbk, Buffer.from(t)])), ["m1", "/x"]);
  }
  const latin1 = { path: "f", text: Buffer.from("# é\nname: caf\xe9\n", "latin1") };
  const { message } = await rejectionIn({ argv: ["--config-file=f"], file: latin1 });
  assert.match(message, /the value is not UTF-8: .* from file f:2 \(name\)/);
});

test("lines that systemd ignores do not determine the style", () => {
  const text = "etcd settings\n[Service]\nexport ETCD_NAME=a\n";
  assert.equal(configFileStyle(text), "environment");
});

test("an empty name means no file", async () => {
  assert.equal((await runIn({ argv: ["--config-file="] })).settings.name, "default");
});
