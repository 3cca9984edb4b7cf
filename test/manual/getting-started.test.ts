// The commands of docs/getting-started.md run in one bash, in order, and print what the page shows.
// @weight core
// @reads tree

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { reservePort } from "../../src/platform/base/testing/reserve-port.ts";
import { ownCommand } from "../support/own-command.ts";
import { temporaryDirectory } from "../support/temporary-directory.ts";
import { matchesOutput } from "./guide-steps.ts";

const pagePath = join(import.meta.dirname, "../../docs/getting-started.md");
const hangMs = 150_000;
const endOfStep = "--- end of step ---\n";

/** An `sh` block, and the `text` block after it. Without one, the commands must print nothing. */
interface Step {
  readonly commands: string;
  output: string;
}

function parseSteps(page: string): Step[] {
  const steps: Step[] = [];
  for (const [, language, text] of page.matchAll(/^```(\w*)\n(.*?)^```$/gms)) {
    assert.ok(language === "sh" || language === "text", `a block in "${language}" would not be tested`);
    if (language === "sh") steps.push({ commands: text!, output: "" });
    else steps.at(-1)!.output += text!;
  }
  return steps;
}

/** Masks what differs between runs: IDs, durations, sizes, raft positions, and which member leads. */
function maskOutput(output: string): string {
  return output
    .replace(/\b[0-9a-f]{12,16}\b/g, "ID")
    .replace(/took = \S+/g, "took = DURATION")
    .replace(/remaining\(\d+s\)/g, "remaining(TTL)")
    .replace(/[\d.]+ k?B, (true|false), false, \d+, \d+, \d+, ?$/gm, "STATUS OF A VOTER")
    .replace(/^problem +m[123] at 127\.0\.0\.[123]/m, "problem LEADER")
    .replace(/\S+\/etcd-[\w-]+(?=-r\d+\.db)/g, "BACKUP")
    .replace(/\d+ kB, from \S+, (.*), in [\d.]+ s$/gm, "$1")
    .replace(/^stopping m[123]$/m, "stopping LEADER")
    .trimEnd();
}

/**
 * Any failing command ends the script, which then stops its servers. `npm test` has built the programs already. A
 * server that has shut down after SIGTERM exits with that signal, status 143.
 */
const prologue = `
set -euo pipefail
npm() { [ "$*" = "run build" ] && mv built dist; }
wait() { builtin wait "$@" || [ $? = 143 ]; }
on_exit() {
  [ $? = 0 ] || tail -n 20 ./*.log | cut -c -300 >&3 || true
  for job in $(jobs -pr); do kill -KILL "$job" || true; done
}
trap on_exit EXIT
trap 'exit 1' TERM
exec 3>&2 2>&1
`;

/** A directory in place of the clone, with the programs under test as the result of its build. */
async function createClone(path: string): Promise<void> {
  const bin = join(path, "built/bin");
  await mkdir(bin, { recursive: true });
  for (const name of ["etcd", "etcdctl", "etcdutl"] as const) {
    const command = ownCommand(name).map((word) => `'${word}'`);
    await writeFile(join(bin, name), `#!/bin/sh\nexec ${command.join(" ")} "$@"\n`, { mode: 0o755 });
  }
}

/** Moves the default addresses to other ports, and allows for a busy machine. The page's flags take precedence. */
function createSettings(ports: { readonly client: number; readonly peer: number }): Record<string, string> {
  const [clientUrl, peerUrl] = [`http://127.0.0.1:${ports.client}`, `http://127.0.0.1:${ports.peer}`];
  return {
    ETCD_LISTEN_CLIENT_URLS: clientUrl,
    ETCD_ADVERTISE_CLIENT_URLS: clientUrl,
    ETCD_LISTEN_PEER_URLS: peerUrl,
    ETCD_INITIAL_ADVERTISE_PEER_URLS: peerUrl,
    ETCD_ELECTION_TIMEOUT: "2000",
    ETCDCTL_ENDPOINTS: `127.0.0.1:${ports.client}`,
    ETCDCTL_DIAL_TIMEOUT: "30s",
    ETCDCTL_COMMAND_TIMEOUT: "30s",
  };
}

test("the commands of the tutorial print what it shows, and leave no files behind", async (t) => {
  const ports = { client: await reservePort(), peer: await reservePort(), console: await reservePort() };
  const page = await readFile(pagePath, "utf8");
  const moved: Record<string, number> = { 2379: ports.client, 2380: ports.peer, 8080: ports.console };
  const steps = parseSteps(page.replace(/(?<=:|--port )(2379|2380|8080)\b/g, (port) => `${moved[port]}`));
  assert.ok(steps.length > 10);
  const directory = await temporaryDirectory(t);
  const [clone, temporary] = [join(directory, "clone"), join(directory, "tmp")];
  await createClone(clone);
  await mkdir(temporary);

  const script = prologue + steps.map(({ commands }) => `${commands}printf %s '${endOfStep}'\n`).join("");
  const env = { PATH: process.env.PATH, TMPDIR: temporary, ...createSettings(ports) };
  const options = { cwd: clone, env, timeout: hangMs };
  const { stdout } = await promisify(execFile)("bash", ["--norc", "-c", script], options).catch(
    (error: { stdout: string; stderr: string }) => {
      const failed = steps[error.stdout.split(endOfStep).length - 1];
      assert.fail(`This step failed or hung:\n${failed?.commands}\nOutput:\n${error.stdout}\nLogs:\n${error.stderr}`);
    },
  );

  const outputs = stdout.split(endOfStep);
  for (const [at, { commands, output }] of steps.entries()) {
    const [shown, printed] = [maskOutput(output), maskOutput(outputs[at]!)];
    const matches = shown.includes("\n...\n") ? matchesOutput(shown, printed) : shown === printed;
    assert.ok(matches, `${commands}prints this instead:\n${outputs[at]}`);
  }
  assert.deepEqual(await readdir(temporary), []);
  assert.deepEqual(await readdir(clone), ["dist"]);
});
