// The steps of `cluster enable-tls` that other machines carry out, with a join file each.

import { readdir, readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import { locateStagedFiles } from "../../certs/staged-files.ts";
import type { Host } from "../../init/plan.ts";
import { formatNames } from "../../observe/member-report.ts";
import { pollUntil } from "../../poll.ts";
import { readJoinFile } from "../join-file.ts";
import { deleteCopies, issueForMachines, type Machine } from "../machine-certificates.ts";
import { listContacts, type MovingMember, type TlsRoute } from "../observe-tls.ts";
import type { JoinFileOptions } from "../options.ts";
import { checkWords } from "../restarter.ts";
import type { Step } from "../steps.ts";
import type { Context } from "./context.ts";
import { checkChanged, type MemberTlsChange } from "./own-tls.ts";

export type Target = Machine & Host;

/** How the join files reach their machines. */
export interface Delivery extends Pick<JoinFileOptions, "outDirectory"> {
  /** If false, the plan ends with the first step that needs another machine. */
  readonly waits: boolean;
}

interface ProxiesTlsChange {
  readonly change: "proxy";
  /** The members, which report when the proxies have connected with certificates. */
  readonly members: readonly MovingMember[];
  readonly route: TlsRoute;
}

export type ChangeRemoteTls = (MemberTlsChange | ProxiesTlsChange) & {
  readonly kind: "change-remote-tls";
  readonly text: string;
  readonly targets: readonly Target[];
  readonly delivery: Delivery;
};

export async function changeRemoteTlsStep(planned: ChangeRemoteTls, context: Context): Promise<Step> {
  const { access, machines, options } = context;
  const { change, delivery, route, targets, text } = planned;
  const [{ clusterId }, { endpoints }] = [route, route.secure.clientOptions];
  for (const target of targets) await machines.check(target, checkWords);
  const poll = () => (planned.change === "proxy" ? checkProxies(planned, targets) : checkChanged(planned, context));
  return {
    text,
    recurs: !delivery.waits,
    async run(reporter) {
      await access.waitUntilHealthy(options.waitMs);
      const issued = change === "require" ? undefined : await issueForMachines(options, targets);
      // Over SSH no join file stays here, by which the end of the command would find these copies. They go before the
      // delivery, because a command that is interrupted after it does not repeat this step.
      for (const { kind, name } of machines.hasSsh ? targets : []) await deleteCopies(options, { kind, name });
      for (const target of targets) {
        const { name, address } = target;
        const certificates = { ...issued?.get(name)?.certificates, ...issued?.get(name)?.identities };
        const file = { format: 3, name, address, change, clusterId, endpoints, certificates } as const;
        await machines.store(file);
        await machines.deliver(target, reporter);
      }
      if (!delivery.waits) return "then run this command again";
      await pollUntil({ what: formatNames(targets), timeoutMs: options.waitMs, poll });
      return undefined;
    },
  };
}

async function checkProxies({ members, route }: ProxiesTlsChange, targets: readonly Target[]): Promise<true> {
  const contacts = await listContacts(members, route.tls);
  const left = targets.filter(({ name }) => contacts.get(name)?.certificateEndMs === undefined);
  if (left.length > 0) throw new Error(`no contact with a certificate from ${formatNames(left)}`);
  return true;
}

/** Once all machines have used their files, no copy of their keys needs to stay here. */
export async function removeJoinFiles(outDirectory: string, caDirectory: string): Promise<void> {
  for (const name of await readdir(outDirectory).catch(() => [])) {
    const path = join(outDirectory, name);
    const file = name.endsWith(".join") ? await readJoinFile(path).catch(() => undefined) : undefined;
    if (file?.format !== 3) continue;
    const kind = file.change === "proxy" ? "proxy" : "member";
    const { keyDirectory } = locateStagedFiles(caDirectory, { name: file.name, kind });
    for (const [copy, base64] of Object.entries(file.certificates)) {
      const copyPath = join(keyDirectory, copy);
      if ((await readFile(copyPath, "base64").catch(() => "")) === base64) await rm(copyPath);
    }
    await rm(path);
  }
}
