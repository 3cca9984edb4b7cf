// --auto-renew-certs on a member: it shares the CA with the others, keeps its own files current, and serves proxies.
// See docs/internals/decisions/0034.
import { access, constants } from "node:fs/promises";
import { dirname } from "node:path";
import { FileWriter } from "../../admin/certs/file-writer.ts";
import { listIdentities, listPaths } from "../../admin/certs/holder-files.ts";
import { describeHost, type HostSettings, isReplaceable } from "../../admin/certs/host-settings.ts";
import { memberSan } from "../../admin/certs/signing.ts";
import { type Clock, errorMessage, formatHexId, type Logger, type RenewalObstacle } from "../../platform/base/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import { FileWatcher } from "../../platform/reload/index.ts";
import { loadCertificateWriter } from "../../platform/tls/index.ts";
import type { HttpHandler } from "../../wire/http/index.ts";
import type { Member } from "../core/index.ts";
import { peerDialer, type SharedCaHandler } from "../peer/index.ts";
import type { MemberTls } from "../process/index.ts";
import { CaReplicator } from "./ca-replicator.ts";
import { serveProxyCertificates } from "./certify-proxy.ts";
import { obstacleGraceMs, pollIntervalMs, retryMaxMs, retryMinMs } from "./limits.ts";
import { LocalCa } from "./local-ca.ts";
import { type RenewalResult, renewMember } from "./renew-member.ts";

interface CertsDeps {
  readonly clock: Clock;
  readonly logger: Logger;
}

interface Running {
  readonly member: Pick<Member, "id" | "members" | "raft">;
  readonly tls: Pick<MemberTls, "peerRoutes" | "reload">;
}

export class MemberCerts {
  /** Receives copies of the CA from other members. It is undefined unless the peer port accepts only members. */
  readonly sharedCa: SharedCaHandler | undefined;
  readonly proxyCertificates: HttpHandler;
  readonly #host: HostSettings;
  readonly #ca: LocalCa;
  readonly #deps: CertsDeps & { readonly watcher: FileWatcher };
  #running: Running | undefined;
  #closeDialer = (): void => {};
  #last: RenewalResult | undefined;
  #isChanged = false;
  #isBusy = false;
  /** When renewal was first impossible although this member had a leader, and so could get the CA. */
  #blockedSinceMs: number | undefined;
  #retry: { readonly atMs: number; readonly pauseMs: number; readonly error: string } | undefined;

  /** Replaces unusable certificates first. If the files cannot be replaced, it warns and returns undefined. */
  static async open(settings: Settings, deps: CertsDeps): Promise<MemberCerts | undefined> {
    const { trustedCaFile, certFile, peerCertAllowedHostname: allowed } = settings;
    if (!isReplaceable(trustedCaFile) || !isReplaceable(certFile)) {
      deps.logger.warn("--auto-renew-certs has no effect: --cert-file is not set, or is a systemd credential");
      return undefined;
    }
    const host = describeHost(settings, dirname(trustedCaFile));
    const ca = new LocalCa(trustedCaFile, { clock: deps.clock, writer: await FileWriter.inServer() });
    const { pairs, caBundle, revoked } = host.files;
    const identities = listIdentities(host.name, host.files).map(({ files }) => files);
    const paths = [ca.path, ...caBundle, ...revoked, ...listPaths([...pairs, ...identities])];
    const watcher = await FileWatcher.open(paths, { clock: deps.clock, pollIntervalMs });
    const isForMembersOnly = allowed.join() === memberSan && settings.peerTrustedCaFile !== "";
    if (!isForMembersOnly) {
      deps.logger.warn(`the CA is not shared with other members: set --peer-cert-allowed-hostname=${memberSan}`);
    }
    const certs = new MemberCerts(host, ca, { ...deps, watcher, isForMembersOnly });
    await Promise.all([loadCertificateWriter(), certs.#renew()]);
    return certs;
  }

  private constructor(
    host: HostSettings,
    ca: LocalCa,
    deps: CertsDeps & { readonly watcher: FileWatcher; readonly isForMembersOnly: boolean },
  ) {
    this.#host = host;
    this.#ca = ca;
    this.#deps = deps;
    const merge = async (copy: string): Promise<void> => {
      const path = await ca.merge(copy);
      if (path !== undefined) deps.logger.warn("took the cluster's CA, and kept the previous one aside", { path });
      this.#isChanged = true;
    };
    this.sharedCa = deps.isForMembersOnly ? { digest: () => ca.digest, merge } : undefined;
    this.proxyCertificates = serveProxyCertificates({ ...deps, ca, hasLeader: () => this.#hasLeader });
  }

  start(running: Running): void {
    const { member, tls } = running;
    const { dial, close } = peerDialer(tls.peerRoutes);
    const replicator = new CaReplicator({ ...this.#deps, ca: this.#ca, dial });
    const replicate = async (): Promise<void> => {
      const others = (await member.members.list({ linearizable: false })).filter(({ id }) => id !== member.id);
      replicator.poll(others.map(({ id, name, peerUrls }) => ({ id, name: name || formatHexId(id), peerUrls })));
    };
    [this.#running, this.#closeDialer] = [running, close];
    this.#deps.watcher.start({
      onChange: async () => {
        this.#isChanged = true;
        return undefined;
      },
      onPoll: () => void this.#renewIfDue().then(this.sharedCa && replicate),
    });
  }

  stop(): void {
    this.#deps.watcher.stop();
    this.#closeDialer();
  }

  get trustDigest(): string | undefined {
    return this.#ca.trustDigest;
  }

  /** Why this member's certificate will not be renewed, if that has lasted. */
  get obstacle(): RenewalObstacle | undefined {
    const nowMs = this.#deps.clock.monotonicMs();
    return nowMs - (this.#blockedSinceMs ?? nowMs) < obstacleGraceMs ? undefined : this.#findObstacle();
  }

  #findObstacle(): RenewalObstacle | undefined {
    if (this.#retry !== undefined) return "failing";
    return this.#last === undefined ? "no-ca" : this.#last.obstacle;
  }

  get #hasLeader(): boolean {
    return (this.#running?.member.raft.leader ?? 0n) !== 0n;
  }

  async #renewIfDue(): Promise<void> {
    const { clock } = this.#deps;
    const isDue =
      this.#retry === undefined
        ? this.#isChanged || this.#last?.isDue(clock.wallMs(), this.#hasLeader) === true
        : clock.monotonicMs() >= this.#retry.atMs;
    if (this.#findObstacle() === undefined) this.#blockedSinceMs = undefined;
    else if (this.#hasLeader) this.#blockedSinceMs ??= clock.monotonicMs();
    if (isDue && !this.#isBusy) await this.#renew();
  }

  /** Never rejects. */
  async #renew(): Promise<void> {
    const { clock, logger } = this.#deps;
    [this.#isBusy, this.#isChanged] = [true, false];
    try {
      const result = await this.#ca.use(async (ca) => {
        // Write access is checked first, or each attempt would record a certificate in the CA that is never written.
        for (const { cert } of this.#host.files.pairs) await access(dirname(cert), constants.W_OK);
        return renewMember(ca, { host: this.#host, nowMs: clock.wallMs(), hasLeader: this.#hasLeader });
      });
      if (result !== undefined) await this.#report(result);
      [this.#last, this.#retry] = [result, undefined];
    } catch (thrown) {
      const error = errorMessage(thrown);
      if (error !== this.#retry?.error) logger.error("cannot renew the certificates", { error });
      const pauseMs = Math.min(2 * (this.#retry?.pauseMs ?? retryMinMs / 2), retryMaxMs);
      this.#retry = { atMs: clock.monotonicMs() + pauseMs, pauseMs, error };
    } finally {
      this.#isBusy = false;
    }
  }

  async #report({ problems, renewed, written }: RenewalResult): Promise<void> {
    const { logger } = this.#deps;
    for (const reason of problems.filter((problem) => !this.#last?.problems.includes(problem))) {
      logger.warn("not all TLS files renew themselves", { reason });
    }
    if (renewed !== undefined) logger.info("renewed the certificate", { end: renewed.validToDate.toISOString() });
    if (written.length > 0) await this.#running?.tls.reload();
  }
}
