import type { MemberReport } from "../../observe/member-report.ts";
import { checkStartable } from "../../settings/check-startable.ts";
import type { ConfValues } from "../../settings/edit-conf.ts";
import { recordPeerUrls } from "../add-member.ts";
import { editAddresses } from "../edit-addresses.ts";
import { certifyOwnAddress, deleteCopies } from "../machine-certificates.ts";
import type { Move } from "../move-order.ts";
import type { Step } from "../steps.ts";
import type { Context } from "./context.ts";

/** Restarts a member at its new address, and then gives the cluster its new peer URLs. */
export interface MoveMember extends Move<MemberReport> {
  readonly kind: "move-member";
  /** The new settings of this machine's member. Undefined for another member, or if it already listens there. */
  readonly settings: ConfValues | undefined;
  /** Whether the member is on another machine, and whether it has yet to get its join file. */
  readonly isRemote: boolean;
  readonly needsFile: boolean;
}

export async function moveMemberStep(
  planned: MoveMember,
  { access, machines, options, restarter }: Context,
): Promise<Step> {
  const { clientUrl, file, member, settings, to } = planned;
  const { settingsFile, waitMs } = options;
  const { config, listeners } = settings === undefined ? {} : await editAddresses(settingsFile, settings);
  if (config !== undefined) await checkStartable(config, { env: options.env, writesCertificates: true });
  let isRecorded = false;
  return {
    text: `move ${member.shown} to ${file.address}${config ? `: write ${config.path} and restart${listeners}` : ""}`,
    stops: restarter.findUnit(member),
    async run(reporter) {
      await access.waitUntilHealthy(waitMs);
      if (config !== undefined) {
        if (file.isSecure) await certifyOwnAddress(options, file.address);
        await config.write();
        await restarter.restart(member, reporter);
      }
      if (planned.needsFile) await machines.deliver(file, reporter);
      await access.waitForEndpoint(clientUrl, member, waitMs);
      await deleteCopies(options, {
        name: file.name,
        keyFile: file.isSecure && planned.isRemote ? machines.pathOf(file) : undefined,
      });
      await recordPeerUrls(access, member, to);
      isRecorded = true;
      await access.waitUntilHealthy(waitMs);
      return `its client URL is ${clientUrl}`;
    },
    async undo(reporter) {
      const restored = isRecorded ? undefined : await config?.revert();
      if (restored !== undefined) await restarter.restart(member, reporter);
      return restored;
    },
  };
}
