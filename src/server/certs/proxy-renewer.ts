// --auto-renew-certs on a proxy: its side of proxy-protocol.ts.
import { createPrivateKey, type X509Certificate } from "node:crypto";
import { access, constants, readFile } from "node:fs/promises";
import { dirname } from "node:path";
import { FileWriter } from "../../admin/certs/file-writer.ts";
import { type HolderFiles, parseCertificates, writePairs, writeTrust } from "../../admin/certs/holder-files.ts";
import { generateKey } from "../../admin/certs/signing.ts";
import type { Clock, Logger, Timer } from "../../platform/base/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import { readKey } from "../../platform/tls/index.ts";
import { exchange, type PeerRoutes, peerDialer } from "../peer/index.ts";
import { findHoldMs, findRenewalMs } from "./lifetime.ts";
import { pollIntervalMs, proxyResponseBytesMax, proxyRetryMs, proxyTimeoutMs } from "./limits.ts";
import { certificatePath, encodeProxyRequest, type ProxyResponse } from "./proxy-protocol.ts";

interface RenewerDeps extends Pick<PeerRoutes, "env"> {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Has the client URLs of the members that can serve now. */
  readonly proxy: { readonly members: readonly string[] };
  readonly tls: { readonly http1: PeerRoutes["tls"]; reload(): Promise<void> };
}

export class ProxyRenewer {
  readonly #files: HolderFiles;
  readonly #intervalMs: number;
  readonly #deps: RenewerDeps;
  #timer: Timer | undefined;
  #isStopped = false;
  /**
   * The next query is due at `queryMs` on the monotonic clock or at `renewalMs` on the wall clock, whichever is first.
   */
  #next = { queryMs: 0, renewalMs: Number.POSITIVE_INFINITY };
  #failures = 0;
  /** Until this monotonic time, the certificate is not renewed because of its age. See `findHoldMs`. */
  #heldUntilMs = 0;

  /** Logs a warning and returns undefined if the certificate and key cannot be replaced atomically. */
  static start(settings: Settings, deps: RenewerDeps): ProxyRenewer | undefined {
    const { clientCertFile: cert, clientKeyFile: key, trustedCaFile, clientCrlFile } = settings;
    if (cert === "" || cert !== key) {
      deps.logger.warn("--auto-renew-certs has no effect: the files are not those of etcdctl cluster add-proxy");
      return undefined;
    }
    const files = { pairs: [{ cert, key }], caBundle: [trustedCaFile], revoked: [clientCrlFile].filter(Boolean) };
    const renewer = new ProxyRenewer(files, settings.proxyRefreshIntervalMs, deps);
    renewer.#schedule();
    return renewer;
  }

  private constructor(files: HolderFiles, intervalMs: number, deps: RenewerDeps) {
    this.#files = files;
    this.#intervalMs = intervalMs;
    this.#deps = deps;
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #schedule(): void {
    if (this.#isStopped) return;
    this.#timer = this.#deps.clock.after(pollIntervalMs, () => void this.#poll().then(() => this.#schedule()));
  }

  async #poll(): Promise<void> {
    const { clock, logger, proxy } = this.#deps;
    const isDue = clock.monotonicMs() >= this.#next.queryMs || clock.wallMs() >= this.#next.renewalMs;
    if (!isDue || proxy.members.length === 0) return;
    try {
      const { isChanged, renewalMs } = await this.#update();
      // The next request shows the member that the new files are in use.
      this.#next = { queryMs: isChanged ? 0 : clock.monotonicMs() + this.#intervalMs, renewalMs };
      this.#failures = 0;
    } catch (error) {
      // A single failure is normal while members restart or elect a leader.
      if (++this.#failures === 2) logger.warn("cannot update the TLS files", { error: (error as Error).message });
      const queryMs = clock.monotonicMs() + Math.min(this.#intervalMs, proxyRetryMs);
      this.#next = { queryMs, renewalMs: Number.POSITIVE_INFINITY };
    }
  }

  async #update(): Promise<{ readonly isChanged: boolean; readonly renewalMs: number }> {
    const { clock, logger, tls } = this.#deps;
    const { pairs, caBundle } = this.#files;
    const path = pairs[0]!.cert;
    await access(dirname(path), constants.W_OK);
    const [own, trusted] = [await readFile(path), await readFile(caBundle[0]!, "utf8")];
    const [[certificate], [signing]] = [parseCertificates(own), parseCertificates(trusted)];
    if (certificate === undefined || signing === undefined) throw new Error(`${path} or its CA cannot be read`);
    // The hold guards against a wrong clock, so it does not apply after a rotation of the CA.
    const isHeld = clock.monotonicMs() < this.#heldUntilMs && certificate.verify(signing.publicKey);
    const renewalMs = isHeld ? Number.POSITIVE_INFINITY : findRenewalMs(certificate, signing);
    const next = clock.wallMs() >= renewalMs ? generateKey() : undefined;
    const publicKey = next && { publicKey: next.publicKey.export({ type: "spki", format: "pem" }).toString() };
    const response = await this.#query(
      encodeProxyRequest(
        { certificate: certificate.toString(), trusted, ...publicKey },
        readKey({ path, setting: "key" }, own),
      ),
    );
    const writer = await FileWriter.inServer();
    const revocationList = Buffer.from(response.revocationList, "base64");
    const written = await writeTrust(writer, this.#files, { trusted: response.trusted, revocationList });
    if (next !== undefined) {
      const renewed = checkIssued(response, next.pem);
      written.push(...(await writePairs(writer, pairs, { certificate: renewed.toString(), key: next.pem })));
      logger.info("renewed the certificate", { end: renewed.validToDate.toISOString() });
      const holdMs = findHoldMs(renewed, clock.wallMs());
      this.#heldUntilMs = clock.monotonicMs() + holdMs;
      if (holdMs > 0) logger.warn("the new certificate is already due for renewal; correct this machine's clock");
    }
    if (written.length > 0) await tls.reload();
    return { isChanged: written.length > 0, renewalMs };
  }

  /**
   * Tries the members in a fixed order, because their CRLs are not byte-identical.
   * @throws {Error} that lists all failures
   */
  async #query(body: Buffer): Promise<ProxyResponse> {
    const { clock, env, proxy, tls } = this.#deps;
    const { dial, close } = peerDialer({ env, tls: tls.http1 });
    const limits = { timeoutMs: proxyTimeoutMs, responseBytesMax: proxyResponseBytesMax };
    const failures: string[] = [];
    try {
      for (const url of proxy.members.filter((one) => one.startsWith("https:")).sort()) {
        const request = { method: "POST", headers: {}, body, ...limits } as const;
        const response = await exchange({ clock, dial }, new URL(certificatePath, url), request).catch(
          ({ message }: Error) => ({ status: 0, body: message }),
        );
        if (response.status === 200) return JSON.parse(response.body.toString()) as ProxyResponse;
        failures.push(`${url}: ${response.status === 404 ? "it shares no CA" : response.body.toString().trim()}`);
      }
    } finally {
      close();
    }
    throw new Error(failures.join("; ") || "no member serves TLS");
  }
}

function checkIssued({ certificate = "", rejection }: ProxyResponse, key: string): X509Certificate {
  const [issued] = parseCertificates(certificate);
  if (issued?.checkPrivateKey(createPrivateKey(key))) return issued;
  throw new Error(rejection ?? "the member returned no certificate for the new key");
}
