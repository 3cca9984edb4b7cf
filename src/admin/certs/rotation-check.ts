// Checks whether all members are ready for the next step of a CA rotation, with a certificate signed by the new CA.

import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { type ClientOptions, LightClient } from "../../client/light/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { AdminError } from "../error.ts";
import { fetchPage } from "../fetch-page.ts";
import type { Ca } from "./ca.ts";

const { MemberList } = services["etcdserverpb.Cluster"];

/** Members read new files within a second. */
const reloadTimeoutMs = 5_000;
const pollIntervalMs = 200;
const requestTimeoutMs = 2_000;

interface ReadinessOptions {
  /** Client URLs of any members. */
  readonly endpoints: readonly string[];
  /** Whether members must already use certificates of the newest CA. */
  readonly mustUseNewCa: boolean;
}

/** @throws {AdminError} with all members that are not ready, and the reasons */
export async function checkMembersReady(ca: Ca, { endpoints, mustUseNewCa }: ReadinessOptions): Promise<void> {
  const directory = await mkdtemp(join(ca.directory, "probe-"));
  try {
    // With authentication, only a known user may list the members.
    const probe = await ca.issueProbe("root");
    const tls = {
      caFile: join(directory, "ca.crt"),
      certFile: join(directory, "probe.crt"),
      keyFile: join(directory, "probe.key"),
    };
    await writeFile(tls.caFile, mustUseNewCa ? probe.caCertificate : ca.trusted);
    await writeFile(tls.certFile, probe.certificate);
    await writeFile(tls.keyFile, probe.key, { mode: 0o600 });
    const options: ClientOptions = { endpoints, tls, whenUnreachable: "fail" };
    const members = await listMembers(options);
    const probeMember = ({ name, url }: MemberEndpoint) =>
      waitForResponse({ ...options, endpoints: [url] }).catch(({ message }: Error) => {
        return `${name} (${url}): ${message}`;
      });
    const failures = (await Promise.all(members.map(probeMember))).filter((text) => text !== undefined);
    if (failures.length > 0) throw notReady(failures.sort().join(", "));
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
      const request = etcdserverpb.MemberListRequest.create({ linearizable: true });
      return await client.unary(MemberList, request, { timeoutMs: requestTimeoutMs });
    } finally {
      client.close();
    }
  };
  const { members } = await pollUntil(list).catch(({ message }: Error) => {
    throw notReady(`${options.endpoints.join(", ")}: ${message}`);
  });
  return members.map(({ name, id, clientUrls: [url] }) => {
    const shown = name || id.toString(16);
    if (url !== undefined) return { name: shown, url };
    throw notReady(`${shown} has not started yet`);
  });
}

async function waitForResponse(options: ClientOptions): Promise<undefined> {
  await pollUntil(() => fetchPage(options, { path: "/version", timeoutMs: requestTimeoutMs }));
}

async function pollUntil<T>(attempt: () => Promise<T>): Promise<T> {
  const deadlineMs = performance.now() + reloadTimeoutMs;
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (performance.now() > deadlineMs) throw error;
      await pause(pollIntervalMs);
    }
  }
}

function notReady(reason: string): AdminError {
  const advice = "copy the files from the previous step to them, or use --force to skip the check";
  return new AdminError(`not all members are ready: ${reason}; ${advice}`);
}
