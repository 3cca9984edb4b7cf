// `APPLIANCE_TEST_BUILD=<dist of a release> node test/formats/record.ts <format>` writes
// testdata/format-<format>.tar.gz: data directories of that release, and the contents that it reported. Format 1 is
// that of 0.1.0. Format 2 adds the saved key index and users.
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { TestServer } from "../support/server.ts";
import { contentsOf, endings, etcdctl } from "./contents.ts";

const format = Number(process.argv[2]);

/** @returns commands that show all that was written */
async function fill(server: TestServer): Promise<string[]> {
  const [, lease] = (await etcdctl(server, "lease grant 100000")).split(" ");
  const writes = Array.from({ length: 24 }, (_, n) =>
    n % 5 === 4 ? `del key/${(n - 1) % 7}` : `put key/${n % 7} value-${n}`,
  );
  writes.push(`put large ${"x".repeat(100_000)}`, `put leased é --lease ${lease}`);
  writes.push("compaction --physical 12", "put key/0 last");
  const queries = [
    "get --from-key a -w fields",
    "get --from-key a -w fields --rev 12",
    `lease timetolive ${lease} --keys`,
    "member list",
    "endpoint hashkv",
  ];
  if (format >= 2) {
    writes.push("user add ann:password", "role add readers", "user grant-role ann readers");
    writes.push("role grant-permission readers read key/ --prefix");
    queries.push("user get ann", "role get readers");
  }
  for (const command of writes) await etcdctl(server, command);
  return queries;
}

const directory = mkdtempSync(join(tmpdir(), "etcd-format-"));
for (const ending of endings) {
  const flags = ["--data-dir", join(directory, ending), "--snapshot-count=20"];
  const server = await TestServer.start("appliance", flags);
  const contents = await contentsOf(server, await fill(server));
  writeFileSync(join(directory, `${ending}.json`), JSON.stringify(contents));
  if (ending === "killed") await server.kill();
  await server.stop();
}
const archive = join(import.meta.dirname, `testdata/format-${format}.tar.gz`);
execFileSync("tar", ["--create", "--sparse", "--gzip", "--file", archive, "--directory", directory, "."]);
rmSync(directory, { recursive: true });
