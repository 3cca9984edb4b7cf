// npm run mixed-versions -- [--suite <part of a name>] [--minutes <budget>] [version ...]
//
// Runs every suite with both appliance and upstream members, and those of the client library, against each version of upstream etcd, and
// prints a table. "installed" is /usr/bin/etcd; others are built first, see official-versions.ts. Versions run side by side.
// Suites that would begin after the budget is used up are skipped, which the table shows. Exit 1 if one failed.
import { execFile } from "node:child_process";
import { mkdtempSync, readdirSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { buildFromSource } from "./build.ts";
import { buildOfficial } from "./official/build-official.ts";

const root = fileURLToPath(new URL("..", import.meta.url));
const build = join(root, "dist/test");
const versionsDefault = ["installed", "3.5.35", "3.6.16", "3.7.4"];
const testTimeoutMs = 6 * 60_000;
const outputBytesMax = 256 * 1024 * 1024;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    suite: { type: "string", default: "" },
    minutes: { type: "string", default: "60" },
  },
});
const deadlineMs = performance.now() + Number(values.minutes) * 60_000;

function suites(): string[] {
  const clusters = readdirSync(join(root, "test/cluster"))
    .filter((name) => name.endsWith(".test.ts"))
    .map((name) => join("test/cluster", name));
  const files = [
    ...["test/tls/cluster.test.ts", "test/tls/self-signed.test.ts", "test/auth/programs.test.ts"],
    ...["test/conformance/peer-official.test.ts", "test/conformance/store-image.test.ts"],
    ...["test/client-library/calls.test.ts", "test/client-library/interruptions.test.ts"],
  ];
  return [...clusters, ...files, "src/backend/bolt/official.test.ts"].filter((path) =>
    path.includes(values.suite),
  );
}

function programOf(version: string): string {
  return version === "installed" ? "/usr/bin/etcd" : join(buildOfficial(version), "etcd");
}

interface Outcome {
  readonly cell: string;
  readonly failed: boolean;
}

const logs = mkdtempSync(join(tmpdir(), "mixed-versions-"));

function countOf(kind: "pass" | "fail" | "skipped", output: string): number {
  return Number(new RegExp(`^\\S+ ${kind} (\\d+)$`, "m").exec(output)?.[1] ?? 0);
}

async function run(path: string, version: string): Promise<Outcome> {
  if (performance.now() > deadlineMs) return { cell: "not run", failed: false };
  const startMs = performance.now();
  const args = ["scripts/test-files.mjs", "1", `${testTimeoutMs}`, path];
  const env = { ...process.env, ETCD_OFFICIAL: programOf(version), APPLIANCE_TEST_BUILD: build };
  const options = { cwd: root, env, maxBuffer: outputBytesMax };
  const [failed, stdout] = await new Promise<[boolean, string]>((resolve) => {
    execFile(process.execPath, args, options, (error, said) => resolve([error !== null, said]));
  });
  const seconds = Math.round((performance.now() - startMs) / 1_000);
  const [passed, skipped] = [countOf("pass", stdout), countOf("skipped", stdout)];
  if (failed) writeFileSync(join(logs, `${version}-${basename(path)}.log`), stdout);
  const skips = skipped > 0 ? `, ${skipped} skipped` : "";
  const verdict = failed ? `FAILED ${countOf("fail", stdout)} of ` : "";
  const tests = failed ? passed + countOf("fail", stdout) : passed;
  return { cell: `${verdict}${tests} tests${skips}, ${seconds} s`, failed };
}

const versions = positionals.length > 0 ? positionals : versionsDefault;
for (const version of versions) programOf(version);
await buildFromSource(build);
console.log(`| suite | ${versions.join(" | ")} |\n|---|${versions.map(() => "---|").join("")}`);
for (const path of suites()) {
  const outcomes = await Promise.all(versions.map((version) => run(path, version)));
  console.log(`| ${path} | ${outcomes.map(({ cell }) => cell).join(" | ")} |`);
  if (outcomes.some(({ failed }) => failed)) process.exitCode = 1;
}
if (process.exitCode === 1) console.error(`the output of failed suites is in ${logs}`);
