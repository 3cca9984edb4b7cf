// A dedicated member, and the console that `etcdctl console` serves for it.
import { type ChildProcess, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { freeAddress } from "../../support/addresses.ts";
import { killAndWait } from "../../support/child-process.ts";
import { ownCommand } from "../../support/own-command.ts";
import { type ServerKind, TestServer } from "../../support/server.ts";

export async function startMember(
  extraArgs: readonly string[] = [],
  kind: ServerKind = "appliance",
): Promise<TestServer> {
  const addresses = { client: await freeAddress(), peer: await freeAddress() };
  return TestServer.start(kind, extraArgs, { listen: addresses, advertised: addresses });
}

export class ServedPage {
  readonly url: string;
  readonly #process: ChildProcess;

  private constructor(url: string, process: ChildProcess) {
    this.url = url;
    this.#process = process;
  }

  static async start(endpoint: string, extraArgs: readonly string[] = []): Promise<ServedPage> {
    const [program, ...first] = ownCommand("etcdctl");
    const args = [...first, "console", `--endpoints=${endpoint}`, "--port=0", ...extraArgs];
    const process = spawn(program, args, { stdio: ["ignore", "pipe", "inherit"] });
    for await (const line of createInterface({ input: process.stdout! })) {
      const [url] = /https?:\S+/.exec(line) ?? [];
      if (url !== undefined) return new ServedPage(url, process);
    }
    throw new Error("etcdctl console exited before it served the page");
  }

  async stop(): Promise<void> {
    await killAndWait(this.#process, "SIGINT");
  }
}

/** Calls the JSON gateway. */
export async function callApi<T = unknown>(
  endpoint: string,
  path: string,
  request: object,
  token?: string,
): Promise<T> {
  const response = await fetch(`http://${endpoint}/v3/${path}`, {
    method: "POST",
    body: JSON.stringify(request),
    headers: token === undefined ? {} : { Authorization: token },
  });
  if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
  return (await response.json()) as T;
}

const putsPerTxn = 1000;

export async function putAll(
  endpoint: string,
  entries: Iterable<readonly [key: string | Buffer, value: string | Buffer]>,
): Promise<void> {
  let success: object[] = [];
  const flush = async () => {
    if (success.length > 0) await callApi(endpoint, "kv/txn", { success });
    success = [];
  };
  for (const [key, value] of entries) {
    const put = { key: toBase64(key), value: toBase64(value) };
    success.push({ request_put: put });
    if (success.length === putsPerTxn) await flush();
  }
  await flush();
}

export function toBase64(data: string | Buffer): string {
  return Buffer.from(data as string).toString("base64");
}
