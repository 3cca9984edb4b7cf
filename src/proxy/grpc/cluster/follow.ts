// Keeps the connections to the cluster up to date.
import { readFile } from "node:fs/promises";
import type { TlsOptions } from "../../../client/light/index.ts";
import { type Clock, errorMessage, type Logger } from "../../../platform/base/index.ts";
import { FileWatcher } from "../../../platform/reload/index.ts";
import { findCommonName, readCertificates } from "../../../platform/tls/index.ts";
import { etcdserverpb, services } from "../../../wire/protobuf/index.ts";
import { proxyLimits } from "../limits.ts";
import type { Cluster } from "./cluster.ts";

const { MemberList } = services["etcdserverpb.Cluster"];

interface FollowDeps {
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Reconnects when one of the TLS files has changed. */
export function followFiles(cluster: Cluster, tls: TlsOptions | undefined, { clock, logger }: FollowDeps): void {
  const files = [tls?.caFile, tls?.certFile, tls?.keyFile].filter((file) => file !== undefined);
  if (files.length === 0) return;
  const onChange = async (): Promise<"retry" | undefined> => {
    if (!(await reloadFiles(cluster, tls?.certFile ?? "", logger))) return "retry";
    logger.info("reloaded the TLS files for the cluster", { files });
    return undefined;
  };
  const options = { clock, pollIntervalMs: proxyLimits.filePollIntervalMs };
  void FileWatcher.open(files, options).then((watcher) => watcher.start({ onChange }));
}

/** Reconnects with the current TLS files, or logs why not. @param certFile - empty if there is none */
export async function reloadFiles(cluster: Cluster, certFile: string, logger: Logger): Promise<boolean> {
  try {
    await rejectNamedCertificate(certFile);
    cluster.reconnect();
    return true;
  } catch (error) {
    logger.error("cannot use the TLS files for the cluster; open connections keep the old ones", {
      error: errorMessage(error),
    });
    return false;
  }
}

/** Periodically replaces the configured endpoints with those of the current members. An interval of 0 disables this. */
export function followMembers(cluster: Cluster, intervalMs: number, { clock, logger }: FollowDeps): void {
  if (intervalMs <= 0) return;
  const poll = async (): Promise<void> => {
    try {
      const request = etcdserverpb.MemberListRequest.create({ linearizable: true });
      const { members } = await cluster.callAsUser(MemberList, request, { timeoutMs: intervalMs + 5_000 });
      const endpoints = members.flatMap(({ isLearner, clientUrls }) => (isLearner ? [] : clientUrls));
      const isSame = String(endpoints.toSorted()) === String([...cluster.endpoints].sort());
      if (endpoints.length > 0 && !isSame) {
        cluster.useEndpoints(endpoints);
        logger.info("cluster membership changed", { endpoints });
      }
    } catch (error) {
      logger.warn("cannot look up the members of the cluster", {
        endpoints: cluster.endpoints,
        error: errorMessage(error),
      });
    }
    clock.after(intervalMs, poll);
  };
  clock.after(intervalMs, poll);
}

/**
 * Members treat a certificate's CN as a user. The proxy tells them to ignore its own, but a certificate that is a
 * user's credential still does not belong here, and upstream's proxy rejects it too.
 * @throws {Error}
 * @param file - empty if there is none
 */
export async function rejectNamedCertificate(file: string): Promise<void> {
  if (file === "") return;
  const bytes = await readFile(file).catch((cause: Error) => {
    throw new Error(`Cannot read ${file} (--cert): ${cause.message}`, { cause });
  });
  const name = findCommonName(readCertificates({ path: file, setting: "--cert" }, bytes)[0]!);
  if (!name) return;
  throw new Error(
    `cert has non empty Common Name (${name}): use a certificate without a CN in ${file} (--cert), as members would treat the CN as a user name`,
  );
}
