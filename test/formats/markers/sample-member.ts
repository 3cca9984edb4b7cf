// A member that runs on a sample, and what it reports. Its advertised URLs are part of the data. They name unix sockets
// in its working directory, so it reaches no other process.
// @weight core
import { once } from "node:events";
import { get, type IncomingMessage } from "node:http";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { EtcdProcess } from "../../support/etcd-process.ts";

export const peerUrlOf = (name: string): string => `unix://${name}:2380`;

interface SampleSettings {
  /** The working directory. */
  readonly directory: string;
  readonly dataDir: string;
  /** `host:port` for clients. */
  readonly endpoint: string;
  /** The members of the initial cluster. */
  readonly names: readonly string[];
  readonly name: string;
  /** They override the others. */
  readonly flags: readonly string[];
}

export class SampleMember extends EtcdProcess {
  readonly #settings: SampleSettings;

  constructor(command: readonly string[], settings: SampleSettings) {
    const { directory, dataDir, endpoint, names, name, flags } = settings;
    super([
      ...["env", "--chdir", directory, ...command],
      `--name=${name}`,
      `--data-dir=${dataDir}`,
      `--listen-client-urls=http://${endpoint}`,
      `--advertise-client-urls=unix://${name}:2379`,
      `--listen-peer-urls=${peerUrlOf(name)}`,
      `--initial-advertise-peer-urls=${peerUrlOf(name)}`,
      `--initial-cluster=${names.map((one) => `${one}=${peerUrlOf(one)}`).join()}`,
      ...flags,
    ]);
    this.#settings = settings;
  }

  /** A POST if there is a body. @throws {Error} unless the status is 200 */
  async request<Response>(path: string, body?: object): Promise<Response> {
    const response = await fetch(`http://${this.#settings.endpoint}${path}`, {
      signal: AbortSignal.timeout(10_000),
      ...(body && { method: "POST", body: JSON.stringify(body) }),
    });
    if (response.status !== 200) throw new Error(`${path}: status ${response.status}: ${await response.text()}`);
    return (await response.json()) as Response;
  }

  /** Queries it as another member does. */
  async requestAsPeer<Response>(path: string): Promise<Response> {
    const { directory, name } = this.#settings;
    const socketPath = join(directory, `${name}:2380`);
    const request = get({ socketPath, path, agent: false, signal: AbortSignal.timeout(10_000) });
    const [response] = (await once(request, "response")) as [IncomingMessage];
    return (await json(response)) as Response;
  }
}
