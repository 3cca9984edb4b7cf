// A copy of a member's machine has the member's ID. If both processes were served, they would take over each other's
// streams, and each would lack entries that the other has acknowledged. The member is the process that responds at its
// peer URLs. The URLs that a sender advertises prove nothing: a clone may have the same, and a member may have others.
import type { IncomingMessage } from "node:http";
import { formatHexId, type MonotonicMs, parseHexId } from "../../../platform/base/index.ts";
import { exchange, peerUrl, type QueryDeps, type UrlPicker } from "../http/client.ts";
import {
  isSameCluster,
  type PeerIdentity,
  processHeader,
  readHeader,
  rejections,
  requestHeaders,
  senderUrls,
} from "../http/identity.ts";
import { type PeerLogLimiter, RequestError } from "../http/server.ts";
import { cloneCheckTimeoutMs, cloneReportDelayMs, clonesMax, probeResponseBytesMax } from "../limits.ts";
import type { ProbeListener } from "../port.ts";

interface CloneFilterDeps extends QueryDeps {
  readonly own: PeerIdentity;
  readonly logLimiter: PeerLogLimiter;
  readonly probes: Pick<ProbeListener, "cloned"> | undefined;
  urlsOf(id: bigint): UrlPicker | undefined;
}

export class CloneFilter {
  readonly #deps: CloneFilterDeps;
  /** The process of each member that was last admitted. */
  readonly #admitted = new Map<bigint, string>();
  /** When each clone was first rejected. It stays rejected while the original is down, as during a restart. */
  readonly #clones = new Map<string, MonotonicMs>();
  readonly #checks = new Map<string, Promise<boolean>>();

  constructor(deps: CloneFilterDeps) {
    this.#deps = deps;
  }

  /**
   * Returns undefined if the sender needs no check: it was admitted before, is no member, or does not identify its
   * process. Otherwise the promise rejects with a `RequestError` if it is a clone.
   */
  check(request: IncomingMessage): Promise<void> | undefined {
    const { own, urlsOf } = this.#deps;
    const { headers } = request;
    const id = parseHexId(readHeader(headers, "X-Server-From"));
    const process = readHeader(headers, processHeader);
    if (id === undefined || process === undefined || this.#admitted.get(id) === process) return undefined;
    if (!isSameCluster(headers, own) || urlsOf(id) === undefined) return undefined;
    const key = `${id} ${process}`;
    const check = this.#checks.get(key) ?? this.#isClone(id, process).finally(() => this.#checks.delete(key));
    this.#checks.set(key, check);
    return check.then((isClone) => (isClone ? this.#reject(request, { id, process }) : undefined));
  }

  forget(id: bigint): void {
    this.#admitted.delete(id);
  }

  async #isClone(id: bigint, process: string): Promise<boolean> {
    const urls = this.#deps.urlsOf(id)?.all ?? [];
    const found = await Promise.any(urls.map((url) => this.#identify(id, url))).catch(() => undefined);
    if (found === undefined ? this.#clones.has(process) : found !== process) return true;
    this.#clones.delete(process);
    this.#admitted.set(id, process);
    return false;
  }

  /** Returns the process at `url`. @throws {Error} unless it identifies itself as this member */
  async #identify(id: bigint, url: string): Promise<string> {
    const { own } = this.#deps;
    const { body, headers } = await exchange(this.#deps, peerUrl(url, "/raft/probing"), {
      method: "GET",
      headers: requestHeaders(own),
      timeoutMs: cloneCheckTimeoutMs,
      responseBytesMax: probeResponseBytesMax,
      // A pooled connection may lead to the machine that had the address before.
      pool: "none",
    });
    const { member } = JSON.parse(body.toString()) as { readonly member?: unknown };
    const process = readHeader(headers, processHeader);
    if (process !== undefined && member === formatHexId(id) && isSameCluster(headers, own)) return process;
    throw new Error(`${url} does not identify itself as member ${formatHexId(id)}`);
  }

  #reject({ socket, headers }: IncomingMessage, { id, process }: { id: bigint; process: string }): never {
    const { clock, logLimiter, probes } = this.#deps;
    const nowMs = clock.monotonicMs();
    const sinceMs = this.#clones.get(process) ?? nowMs;
    this.#clones.set(process, sinceMs);
    if (this.#clones.size > clonesMax) this.#clones.delete(this.#clones.keys().next().value!);
    const address = socket.remoteAddress?.replace(/^::ffff:/, "") ?? "an unknown address";
    if (nowMs - sinceMs >= cloneReportDelayMs) probes?.cloned(id, address);
    logLimiter.warn("rejected a second process with the ID of a member", formatHexId(id), {
      "remote-peer-id": formatHexId(id),
      "remote-addr": address,
      "remote-peer-urls": senderUrls(headers),
    });
    throw new RequestError(409, rejections.clone);
  }
}
