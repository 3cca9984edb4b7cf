// A stand-in for ssh: the test runs the command on the host that has the name. No unit reads a test's settings, so it
// also restarts the host's server after a join file has been used.
import { mkdirSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { text } from "node:stream/consumers";
import type { TestContext } from "node:test";
import type { Host } from "./host.ts";

const client = `const [url, ...words] = process.argv.slice(1);
const body = JSON.stringify({ words, input: require('fs').readFileSync(0, 'utf8') });
fetch(url, { method: 'POST', body }).then((response) => response.json()).then(({ exit, stdout, stderr }) => {
  process.stdout.write(stdout);
  process.stderr.write(stderr);
  process.exitCode = exit;
});`;

interface SshOptions {
  /** Undefined for a machine that cannot be reached. */
  find(name: string): Host | undefined;
  restart(host: Host): Promise<void>;
  /** Called with the arguments of etcdctl before a join file takes effect. */
  uses?(host: Host, args: readonly string[]): Promise<void>;
}

/** @returns the flag for etcdctl */
export async function startSsh(t: TestContext, { find, restart, uses }: SshOptions): Promise<string[]> {
  const run = async (host: Host | undefined, { words, input }: { words: string[]; input: string }) => {
    if (host === undefined) return { exit: 255, stdout: "", stderr: "No route to host" };
    if (words[0] === "systemctl") await restart(host);
    if (words[0] !== "etcdctl") return { exit: 0, stdout: "", stderr: "" };
    const path = `${host.directory}.received/file`;
    mkdirSync(`${host.directory}.received`, { recursive: true });
    writeFileSync(path, input);
    const args = [...words.slice(1).map((word) => word.replace("/dev/stdin", path)), "--data-dir", host.at("data")];
    const isTrial = words.includes("--dry-run");
    if (!isTrial) await uses?.(host, args);
    const result = await host.tryCtl(args);
    if (!isTrial && result.exit === 0) await restart(host);
    return result;
  };
  const server = createServer(async (request, response) => {
    const result = await run(find(request.url!.slice(1)), JSON.parse(await text(request))).catch((error: Error) => {
      return { exit: 1, stdout: "", stderr: String(error.stack) };
    });
    response.end(JSON.stringify(result));
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  t.after(() => server.close());
  const { port } = server.address() as AddressInfo;
  return [
    "--ssh-command",
    `${process.execPath} -e "${client.replaceAll("\n", " ")}" -- http://127.0.0.1:${port}/{name}`,
  ];
}
