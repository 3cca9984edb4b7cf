// The steps of `cluster enable-tls` on this machine, and for the cluster as a whole.

import { withTls } from "../../../platform/base/index.ts";
import { awaitShared } from "../../certs/await-shared.ts";
import { Ca } from "../../certs/ca.ts";
import { readMemberSettings } from "../../certs/host-settings.ts";
import { locateCa } from "../../certs/paths.ts";
import { recordChange } from "../../durable-changes.ts";
import { AdminError } from "../../error.ts";
import { queryTlsReport } from "../../peer-queries.ts";
import { pollUntil } from "../../poll.ts";
import type { Reporter } from "../../reporter.ts";
import { recordPeerUrls } from "../add-member.ts";
import { ClusterAccess, initialCheckMs } from "../cluster-access.ts";
import { issueForMachines, type Machine } from "../machine-certificates.ts";
import { isSecure, type MovingMember, type TlsRoute } from "../observe-tls.ts";
import type { Step } from "../steps.ts";
import { memberTlsStep } from "../tls-from-file.ts";
import type { Context } from "./context.ts";

export interface IssueOwnCertificate {
  readonly kind: "issue-own-certificate";
  readonly hasCa: boolean;
  readonly own: Machine;
}

interface ForMembers<Kind> {
  readonly kind: Kind;
  readonly members: readonly MovingMember[];
  readonly route: TlsRoute;
}

export interface MemberTlsChange {
  readonly change: "add" | "require";
  readonly member: MovingMember;
  readonly route: TlsRoute;
}

export type ChangeOwnTls = ForMembers<"change-own-tls"> & MemberTlsChange;
export type VerifyTls = ForMembers<"verify-tls">;
export type SecurePeerUrls = ForMembers<"secure-peer-urls">;

export function issueOwnCertificateStep({ hasCa, own }: IssueOwnCertificate, { options }: Context): Step {
  return {
    text: `${hasCa ? "" : "create the CA, and "}issue the certificate of ${own.name}`,
    async run() {
      (await Ca.open(await locateCa(options), { now: options.now(), ifMissing: "create" })).close();
      recordChange("the CA exists");
      await issueForMachines(options, [own], []);
      return undefined;
    },
  };
}

export async function changeOwnTlsStep(planned: ChangeOwnTls, context: Context): Promise<Step> {
  const { access, options, restarter } = context;
  const { change, member, members } = planned;
  const restart = (reporter: Reporter) => restarter.restart(member, reporter).then(() => undefined);
  const { text, run } = await memberTlsStep(
    { change, members, renews: (await locateCa(options)).isShared, restart },
    options,
  );
  return {
    text,
    stops: restarter.findUnit(member),
    async run(reporter) {
      await access.waitUntilHealthy(options.waitMs);
      await run(reporter);
      const poll = () => checkChanged(planned, context);
      await pollUntil({ what: `${member.shown} to come back`, timeoutMs: options.waitMs, poll });
      return undefined;
    },
  };
}

/** @throws {Error} until the member has restarted with its new listeners, and the cluster is healthy again */
export async function checkChanged(
  { change, member, route }: MemberTlsChange,
  { access, options }: Context,
): Promise<true> {
  const report = await queryTlsReport(route.tls, member.peerUrls.map(withTls));
  if (report?.listeners !== (change === "add" ? "both" : "tls")) throw new Error("it has not restarted yet");
  await access.waitUntilHealthy(options.waitMs);
  return true;
}

export function verifyTlsStep({ members, route }: VerifyTls, { options }: Context): Step {
  const timeoutMs = Math.min(options.waitMs, initialCheckMs);
  const poll = async (): Promise<true> => {
    for (const { name, peerUrls } of members) {
      const { listeners = "plain", failures = [] } = (await queryTlsReport(route.tls, peerUrls.map(withTls))) ?? {};
      if (listeners === "plain") throw new Error(`${name} has a port without TLS`);
      if (failures.length > 0) throw new Error(`${name}: ${failures.join("; ")}; see the journal of the other side`);
    }
    return true;
  };
  return {
    text: "verify the TLS listeners from every member",
    recurs: true,
    async run() {
      await pollUntil({ what: "the members to reach each other with TLS", timeoutMs, poll });
      for (const { shown, endpoint } of await new ClusterAccess(route.secure).waitUntilHealthy(timeoutMs)) {
        if (!isSecure([endpoint!])) throw new AdminError(`${shown} serves clients only without TLS`);
      }
      return undefined;
    },
  };
}

export function securePeerUrlsStep({ members, route }: SecurePeerUrls, { options }: Context): Step {
  const secureAccess = new ClusterAccess(route.secure);
  return {
    text: "change the peer URLs to https",
    async run(reporter) {
      for (const member of members.filter(({ peerUrls }) => !isSecure(peerUrls))) {
        await recordPeerUrls(secureAccess, member, [...new Set(member.peerUrls.map(withTls))]);
      }
      const ca = await Ca.open(await locateCa(options), { now: options.now() });
      ca.close();
      if (ca.place.isShared) {
        const settings = await readMemberSettings(options.settingsFile);
        await awaitShared(ca, settings).catch(({ message }: Error) => reporter.warn(message));
      }
      return undefined;
    },
  };
}
