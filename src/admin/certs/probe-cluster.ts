// Checks with a short-lived certificate whether the running cluster trusts a CA, and whether members and proxies are
// ready for the next step of a CA rotation.

import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type ClientOptions, LightClient } from "../../client/light/index.ts";
import { CertificateError } from "../../platform/x509/index.ts";
import { AdminError } from "../error.ts";
import { fetchPage } from "../fetch-page.ts";
import { fetchMembers } from "../observe/members.ts";
import { pollUntil } from "../poll.ts";
import type { Ca } from "./ca.ts";

/** Members get and read new files within two seconds. */
const reloadTimeoutMs = 5_000;
/** By default, proxies query a member every 30 s. */
const proxiesTimeoutMs = 45_000;
const requestTimeoutMs = 2_000;

interface ReadinessOptions {
  /** Client URLs of any members. */
  readonly endpoints: readonly string[];
  /** Whether members must already use certificates of the newest CA. */
  readonly mustUseNewCa: boolean;
}

/**
 * The caller must not hold the CA's lock.
 * @throws {AdminError} that lists the members or proxies that are not ready, with the reasons
 */
export async function checkRotationReady(ca: Ca, { endpoints, mustUseNewCa }: ReadinessOptions): Promise<void> {
  await withProbe(ca, { mustUseNewCa }, async (tls) => {
    const options: ClientOptions = { endpoints, tls, whenUnreachable: "fail" };
    const members = await listMembers(options);
    const probeMember = ({ name, url }: MemberEndpoint) =>
      retry(`${name} to use the new files`, () => fetchVersion({ ...options, endpoints: [url] })).then(
        () => [],
        (reason: string) => [`${name} (${url}): ${reason}`],
      );
    const failures = (await Promise.all(members.map(probeMember))).flat();
    if (failures.length > 0) throw notReady(failures.sort().join(", "));
  });
  if (ca.place.isShared) await awaitProxies(ca);
}

/** Waits until all proxies confirm the current step. A proxy that missed a step could not connect for the next one. */
async function awaitProxies(ca: Ca): Promise<void> {
  await pollUntil({
    what: "the proxies to follow the previous step",
    timeoutMs: proxiesTimeoutMs,
    async poll() {
      await ca.reread();
      const steps = ca.listConfirmedSteps();
      const late = ca.holders.filter(({ kind, name }) => kind === "proxy" && steps.get(name) !== ca.step);
      if (late.length === 0) return true;
      const names = late.map(({ name }) => name).join(" ");
      throw new Error(`${names} did not: start them or, if they are gone, run etcdctl certs revoke ${names}`);
    },
  });
}

/**
 * The check passes if no member responds. A member whose own certificate is from another CA may still trust this CA, so
 * the request is then repeated without verifying the server.
 * @throws {AdminError} if the first member that responds rejects certificates of this CA
 */
export async function checkClusterTrustsCa(ca: Ca, endpoints: readonly string[]): Promise<void> {
  await withProbe(ca, { mustUseNewCa: false }, async (tls) => {
    for (const endpoint of endpoints.filter((one) => !one.startsWith("http:"))) {
      const attempt = (insecureSkipVerify: boolean) =>
        fetchVersion({ endpoints: [endpoint], tls: { ...tls, insecureSkipVerify } }).then(
          () => undefined,
          (error: unknown) => error,
        );
      const error = await attempt(false);
      if (error === undefined) return;
      if (!(error instanceof CertificateError && error.problem === "unknown-ca")) continue;
      if ((await attempt(true)) === undefined) return;
      const advice = "run this on a machine that has the cluster's CA, or use --force";
      throw new AdminError(`the cluster at ${endpoint} does not trust the CA in ${ca.path}: ${advice}`);
    }
  });
}

/** @throws {AdminError} if a member accepts certificates of the CA, but not those with this machine ID */
export async function checkMachineAccepted(
  ca: Ca,
  { endpoints, machineId }: { readonly endpoints: readonly string[]; readonly machineId: string },
): Promise<void> {
  await withProbe(ca, { mustUseNewCa: false }, (anonymous) =>
    withProbe(ca, { mustUseNewCa: false, machineId }, async (own) => {
      const isRejected = async (endpoint: string): Promise<boolean> => {
        const accepts = (tls: typeof own): Promise<boolean> =>
          fetchVersion({ endpoints: [endpoint], tls }).then(
            () => true,
            () => false,
          );
        // The member may start or stop between two requests, so the rejection has to occur before and after.
        return !(await accepts(own)) && (await accepts(anonymous)) && !(await accepts(own));
      };
      if (!(await Promise.all(endpoints.map(isRejected))).includes(true)) return;
      throw new AdminError(`the cluster has revoked this machine, ${machineId}: run this on the machine of a member`);
    }),
  );
}

async function withProbe(
  ca: Ca,
  { mustUseNewCa, machineId }: Pick<ReadinessOptions, "mustUseNewCa"> & { readonly machineId?: string },
  work: (tls: NonNullable<ClientOptions["tls"]>) => Promise<void>,
): Promise<void> {
  const directory = await mkdtemp(join(tmpdir(), "etcdctl-probe-"));
  try {
    // With authentication, only a known user may list the members.
    const probe = await ca.issueProbe("root", machineId);
    const [caFile, certFile] = [join(directory, "ca.crt"), join(directory, "probe.pem")];
    await writeFile(caFile, mustUseNewCa ? probe.caCertificate : ca.trusted);
    await writeFile(certFile, probe.certificate + probe.key, { mode: 0o600 });
    await work({ caFile, certFile, keyFile: certFile });
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

interface MemberEndpoint {
  readonly name: string;
  readonly url: string;
}

async function listMembers(options: ClientOptions): Promise<MemberEndpoint[]> {
  const list = async () => {
    const client = new LightClient(options);
    try {
      return await fetchMembers(client, { timeoutMs: requestTimeoutMs, linearizable: true });
    } finally {
      client.close();
    }
  };
  const { members } = await retry("the member list", list).catch((reason: string) => {
    throw notReady(`${options.endpoints.join(", ")}: ${reason}`);
  });
  return members.map(({ name, id, clientUrls: [url] }) => {
    const shown = name || id.toString(16);
    if (url !== undefined) return { name: shown, url };
    throw notReady(`${shown} has not started yet`);
  });
}

function fetchVersion(options: ClientOptions): Promise<unknown> {
  return fetchPage(options, { path: "/version", timeoutMs: requestTimeoutMs });
}

/** Rejects with the message of the last failure. */
function retry<T>(what: string, attempt: () => Promise<T>): Promise<T> {
  let last = "";
  const poll = () =>
    attempt().catch((error: Error) => {
      last = error.message;
      throw error;
    });
  return pollUntil({ what, timeoutMs: reloadTimeoutMs, poll }).catch(() => Promise.reject(last));
}

function notReady(reason: string): AdminError {
  const advice = "start them and, unless they renew themselves, copy the files from the previous step to them";
  return new AdminError(`not all members are ready: ${reason}; ${advice}, or use --force to skip the check`);
}
