// Keeps the connections to the cluster up to date.
import { X509Certificate } from "node:crypto";
import { readFile } from "node:fs/promises";
import type { Clock, Logger } from "../../base/index.ts";
import { fingerprintOf } from "../../tls/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { proxyLimits } from "../limits.ts";
import type { Cluster } from "./cluster.ts";
import type { OwnCalls } from "./own-calls.ts";

const { MemberList } = services["etcdserverpb.Cluster"];

interface FollowModules {
  readonly clock: Clock;
  readonly logger: Logger;
}

/** Connects again when one of the TLS files has changed. */
export function followFiles(
  cluster: Cluster,
  given: readonly (string | undefined)[],
  { clock, logger }: FollowModules,
): void {
  const files = given.filter((file) => file !== undefined);
  if (files.length === 0) return;
  // A file is missing for a moment while it is replaced.
  const look = () => Promise.all(files.map((file) => fingerprintOf(file).catch(() => "")));
  let known = look();
  const later = (): void => {
    clock.after(proxyLimits.fileLookMs, async () => {
      const seen = await look();
      if (String(seen) !== String(await known)) {
        try {
          cluster.reconnect();
          known = Promise.resolve(seen);
          logger.info("read the TLS files for the cluster again", { files });
        } catch (error) {
          logger.error("cannot use the TLS files for the cluster; the old ones stay in use", {
            error: (error as Error).message,
          });
        }
      }
      later();
    });
  };
  later();
}

/** Connects to the members that the cluster has, instead of those given at the start. An interval of 0 changes nothing. */
export function followMembers(
  cluster: Cluster,
  intervalMs: number,
  { clock, logger, own }: FollowModules & { readonly own: OwnCalls },
): void {
  if (intervalMs <= 0) return;
  const look = async (): Promise<void> => {
    try {
      const request = etcdserverpb.MemberListRequest.create({ linearizable: true });
      const { members } = await own.ask(MemberList, request, { timeoutMs: intervalMs + 5_000 });
      const endpoints = members.flatMap(({ isLearner, clientUrls }) =>
        isLearner ? [] : clientUrls,
      );
      const isSame = String(endpoints.toSorted()) === String([...cluster.endpoints].sort());
      if (endpoints.length > 0 && !isSame) {
        cluster.reconnect(endpoints);
        logger.info("the cluster has other members", { endpoints });
      }
    } catch (error) {
      logger.warn("cannot look up the members of the cluster", {
        endpoints: cluster.endpoints,
        error: (error as Error).message,
      });
    }
    clock.after(intervalMs, look);
  };
  clock.after(intervalMs, look);
}

/**
 * Members treat a certificate's common name as a user. If the proxy's certificate had one, every unauthenticated client would get that
 * user's permissions.
 * @throws {Error}
 * @param file - empty if there is none
 */
export async function refuseNamedCertificate(file: string): Promise<void> {
  if (file === "") return;
  const bytes = await readFile(file).catch((cause: Error) => {
    throw new Error(`Cannot read ${file} (--cert): ${cause.message}`, { cause });
  });
  const { subject = "" } = new X509Certificate(bytes);
  const [, name] = /^CN=(.+)$/m.exec(subject) ?? [];
  if (name === undefined) return;
  throw new Error(
    `cert has non empty Common Name (${name}): want a certificate without one in ${file} (--cert), as members would take it for a user`,
  );
}
