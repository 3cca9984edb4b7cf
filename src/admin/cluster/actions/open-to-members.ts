// Prepares this machine's member for new members. Once one of them has joined, nothing is rolled back: the members need
// these addresses to reach each other.

import type { MemberReport } from "../../observe/member-report.ts";
import type { ConfValues } from "../../settings/edit-conf.ts";
import { recordPeerUrls } from "../add-member.ts";
import type { ClusterAccess } from "../cluster-access.ts";
import { editAddresses } from "../edit-addresses.ts";
import { certifyOwnAddress } from "../machine-certificates.ts";
import type { Step } from "../steps.ts";
import type { Context } from "./context.ts";

interface Opening {
  readonly member: MemberReport;
  /** The names of the new members. */
  readonly joining: readonly string[];
}

/** With the new list in its settings, the member does not bootstrap a new cluster after losing its data. */
export interface WriteMemberList extends Opening {
  readonly kind: "write-member-list";
  readonly settings: ConfValues;
  /** The member's new address, if its certificate must include one. */
  readonly certified: string | undefined;
}

/** Restarts a member that listened on localhost, and updates its peer URL in the cluster. */
export interface ListenOnAddress extends Opening {
  readonly kind: "listen-on-address";
  readonly address: string;
  readonly peerUrl: string;
  readonly clientUrl: string;
}

export async function writeMemberListStep(planned: WriteMemberList, { access, options }: Context): Promise<Step> {
  const { config, listeners } = await editAddresses(options.settingsFile, planned.settings);
  return {
    text: `write the new member list to ${config.path}, the settings of ${planned.member.name}${listeners}`,
    async run() {
      if (planned.certified !== undefined) await certifyOwnAddress(options, planned.certified);
      await config.write();
      return undefined;
    },
    async undo() {
      return (await hasGrown(access, planned)) ? undefined : config.revert();
    },
  };
}

export function listenOnAddressStep(planned: ListenOnAddress, { access, options, restarter }: Context): Step {
  const { address, clientUrl, member, peerUrl } = planned;
  return {
    text: `restart ${member.name} to listen on ${address}`,
    stops: restarter.findUnit(member),
    async run(reporter) {
      await restarter.restart(member, reporter);
      await access.waitForEndpoint(clientUrl, member, options.waitMs);
      await recordPeerUrls(access, member, [peerUrl]);
      return `its peer URL is ${peerUrl}`;
    },
    /** The previous settings are restored after this, and take effect at the member's next start. */
    async undo() {
      if (await hasGrown(access, planned)) return;
      await recordPeerUrls(access, member, member.peerUrls);
      return `${member.name} is a member at ${member.peerUrls.join(", ")} again`;
    },
  };
}

async function hasGrown(access: ClusterAccess, { joining }: Opening): Promise<boolean> {
  return (await access.members()).some(({ name }) => joining.includes(name));
}
