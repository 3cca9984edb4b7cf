// --auto-renew-certs on a proxy: its side of proxy-protocol.ts.
import { createPrivateKey, hash, type X509Certificate } from "node:crypto";
import { access, constants, readFile } from "node:fs/promises";
import { dirname } from "node:path";
import { FileWriter } from "../../admin/certs/file-writer.ts";
import { type HolderFiles, parseCertificates, writeTrust } from "../../admin/certs/holder-files.ts";
import { generateKey } from "../../admin/certs/signing.ts";
import { type Clock, errorMessage, type Logger, type Timer } from "../../platform/base/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import { readFingerprint } from "../../platform/reload/index.ts";
import { readKey } from "../../platform/tls/index.ts";
import { exchange, type PeerRoutes, peerDialer } from "../peer/index.ts";
import { findHoldMs, findRenewalMs } from "./lifetime.ts";
import { pollIntervalMs, proxyResponseBytesMax, proxyRetryMs, proxyTimeoutMs, quietIntervalsMax } from "./limits.ts";
import { certificatePath, encodeProxyRequest, type ProxyResponse } from "./proxy-protocol.ts";
import { replacePair, restoreValidPair } from "./spare-certificates.ts";

interface RenewerDeps extends Pick<PeerRoutes, "env"> {
  readonly clock: Clock;
  readonly logger: Logger;
  /** Has the client URLs of the members that can serve now. */
  readonly proxy: { readonly members: readonly string[]; trustDigestAt(url: string): string | undefined };
  readonly tls: { readonly http1: PeerRoutes["tls"]; reload(): Promise<void> };
}

/** What a query that changed no file was based on. No further one is needed while all of it holds. */
interface Confirmed {
  readonly trustDigest: string | undefined;
  readonly fingerprint: string;
  /** These two are on the wall clock. */
  readonly validFromMs: number;
  readonly renewalMs: number;
  /** On the monotonic clock. */
  readonly untilMs: number;
}

/**
 * Checks once per refresh interval whether a query is needed. Reacting to a new digest at once would make the whole
 * fleet connect at the same moment.
 */
export class ProxyRenewer {
  readonly #files: HolderFiles;
  readonly #intervalMs: number;
  readonly #deps: RenewerDeps;
  #timer: Timer | undefined;
  #isStopped = false;
  readonly #name: string;
  #confirmed: Confirmed | undefined;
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
    const renewer = new ProxyRenewer(files, settings, deps);
    renewer.#schedule(pollIntervalMs);
    return renewer;
  }

  private constructor(files: HolderFiles, settings: Settings, deps: RenewerDeps) {
    this.#files = files;
    this.#name = settings.name;
    this.#intervalMs = settings.proxyRefreshIntervalMs;
    this.#deps = deps;
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #schedule(delayMs: number): void {
    if (this.#isStopped) return;
    this.#timer = this.#deps.clock.after(jitter(delayMs), () => void this.#poll().then((ms) => this.#schedule(ms)));
  }

  /** @returns the delay until the next call */
  async #poll(): Promise<number> {
    const { logger, proxy } = this.#deps;
    if (proxy.members.length === 0) return this.#fallBack().then(() => pollIntervalMs);
    const { pairs, caBundle, revoked } = this.#files;
    const fingerprint = (await Promise.all([pairs[0]!.cert, ...caBundle, ...revoked].map(readFingerprint))).join();
    if (this.#isCurrent(fingerprint)) return this.#intervalMs;
    this.#confirmed = undefined;
    try {
      this.#confirmed = await this.#update(fingerprint);
      this.#failures = 0;
      // The next request shows the member that the new files are in use.
      return this.#confirmed === undefined ? pollIntervalMs : this.#intervalMs;
    } catch (error) {
      await this.#fallBack();
      // A single failure is normal while members restart or elect a leader.
      if (++this.#failures === 2) logger.warn("cannot update the TLS files", { error: errorMessage(error) });
      return Math.min(this.#intervalMs, proxyRetryMs * 2 ** (this.#failures - 1));
    }
  }

  /** This waits for a failure, because members may accept a certificate that this machine's clock finds invalid. */
  async #fallBack(): Promise<void> {
    const { clock, logger, tls } = this.#deps;
    try {
      if (!(await restoreValidPair(this.#files, clock.wallMs()))) return;
      logger.warn("returned to another certificate, as the last one is not valid at this time; check the clocks");
      await tls.reload();
    } catch (error) {
      logger.warn("cannot update the TLS files", { error: errorMessage(error) });
    }
  }

  #isCurrent(fingerprint: string): boolean {
    const { clock } = this.#deps;
    const confirmed = this.#confirmed;
    return (
      confirmed?.trustDigest !== undefined &&
      confirmed.trustDigest === this.#listMembers()[0]?.trustDigest &&
      confirmed.fingerprint === fingerprint &&
      clock.wallMs() >= confirmed.validFromMs &&
      clock.wallMs() < confirmed.renewalMs &&
      clock.monotonicMs() < confirmed.untilMs
    );
  }

  /**
   * Members that report a digest come first. The order differs between proxies to spread them, but is fixed for each,
   * because the members' CRLs are not byte-identical.
   */
  #listMembers(): { readonly url: string; readonly trustDigest: string | undefined }[] {
    const { proxy } = this.#deps;
    return proxy.members
      .filter((url) => url.startsWith("https:"))
      .map((url) => ({ url, trustDigest: proxy.trustDigestAt(url), rank: hash("sha256", this.#name + url) }))
      .sort((a, b) => Number(!a.trustDigest) - Number(!b.trustDigest) || (a.rank < b.rank ? -1 : 1));
  }

  /** @returns undefined if it has changed a file */
  async #update(fingerprint: string): Promise<Confirmed | undefined> {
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
    const { response, trustDigest } = await this.#query(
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
      await replacePair(path, renewed.toString() + next.pem);
      written.push(path);
      logger.info("renewed the certificate", { end: renewed.validToDate.toISOString() });
      const holdMs = findHoldMs(renewed, clock.wallMs());
      this.#heldUntilMs = clock.monotonicMs() + holdMs;
      if (holdMs > 0) logger.warn("the new certificate is already due for renewal; correct this machine's clock");
    }
    if (written.length > 0) return void (await tls.reload());
    const quietUntilMs = clock.monotonicMs() + jitter(quietIntervalsMax * this.#intervalMs);
    const untilMs = isHeld ? Math.min(quietUntilMs, this.#heldUntilMs) : quietUntilMs;
    return { trustDigest, fingerprint, validFromMs: certificate.validFromDate.getTime(), renewalMs, untilMs };
  }

  /**
   * The digest is that from before the request, so the response is at least as recent.
   * @throws {Error} that lists all failures
   */
  async #query(body: Buffer): Promise<Pick<Confirmed, "trustDigest"> & { readonly response: ProxyResponse }> {
    const { clock, env, tls } = this.#deps;
    const { dial, close } = peerDialer({ env, tls: tls.http1 });
    const limits = { timeoutMs: proxyTimeoutMs, responseBytesMax: proxyResponseBytesMax };
    const failures: string[] = [];
    try {
      for (const { url, trustDigest } of this.#listMembers()) {
        const request = { method: "POST", headers: {}, body, ...limits } as const;
        const response = await exchange({ clock, dial }, new URL(certificatePath, url), request).catch(
          ({ message }: Error) => ({ status: 0, body: message }),
        );
        if (response.status === 200) return { response: JSON.parse(response.body.toString()), trustDigest };
        failures.push(`${url}: ${response.status === 404 ? "it shares no CA" : response.body.toString().trim()}`);
      }
    } finally {
      close();
    }
    throw new Error(failures.join("; ") || "no member serves TLS");
  }
}

/** It only shortens a delay, as the refresh interval bounds the time until a revocation applies. */
function jitter(delayMs: number): number {
  return delayMs * (1 - Math.random() / 3);
}

function checkIssued({ certificate = "", rejection }: ProxyResponse, key: string): X509Certificate {
  const [issued] = parseCertificates(certificate);
  if (issued?.checkPrivateKey(createPrivateKey(key))) return issued;
  throw new Error(rejection ?? "the member returned no certificate for the new key");
}
