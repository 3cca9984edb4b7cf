// etcdctl cluster move: changes member addresses one at a time while the cluster runs.

import { invalidArgument } from "../error.ts";
import type { Host } from "../init/plan.ts";
import { recordPeerUrls } from "./add-member.ts";
import type { ClusterAccess, MemberReport } from "./cluster-access.ts";
import { joinPlanOf } from "./join-file.ts";
import { adviceFor, filesStep, issueForMachines } from "./machine-files.ts";
import { type Move, movesTo, orderOf } from "./move-order.ts";
import type { JoinFileOptions } from "./options.ts";
import { addressSettings, changeSettings, type Own, ownMember, putText } from "./own-member.ts";
import { type Restarter, type RestarterOptions, restarterOf } from "./restarter.ts";
import type { Step, Task } from "./steps.ts";

const firstLookMs = 15_000;

interface MoveOptions extends JoinFileOptions, RestarterOptions {
  /** The members to move, with their new addresses. */
  readonly hosts: readonly Host[];
}

interface Work {
  readonly options: MoveOptions;
  readonly access: ClusterAccess;
  readonly own: Own | undefined;
  readonly restarter: Restarter;
}

/** @throws {AdminError} */
export async function planMove(access: ClusterAccess, options: MoveOptions): Promise<Task> {
  const { hosts } = options;
  const members = await access.settled(firstLookMs);
  const own = await ownMember(options.settingsFile, members);
  const { circular, ordered: moves } = orderOf(movesTo(members, hosts));
  if (circular.length > 0) {
    const names = circular.map(({ member }) => member.name).join(", ");
    const advice = "stop them, give their machines the new addresses, and run this command there with --offline";
    throw invalidArgument(`${names} exchange their addresses, and cannot run meanwhile: ${advice}`);
  }
  const files = moves.map(({ file }) => file);
  const others = files.filter(({ name }) => name !== own?.member.name);
  const work = { options, access, own, restarter: await restarterOf(options) };
  return {
    title: `Give ${files.length} of ${members.length} members other addresses, one after the other`,
    notes: ["each machine must have its new address already"],
    steps: [
      ...(others.length === 0 ? [] : [filesStep(options, others, false)]),
      ...moves.map((move) => moveStep(work, move)),
    ],
  };
}

function moveStep(work: Work, { clientUrl, file, member, to }: Move<MemberReport>): Step {
  const { access, options, own, restarter } = work;
  const { settingsFile, waitMs: withinMs } = options;
  const isOwn = own?.member.id === member.id;
  let before: string | undefined;
  return {
    text: `move ${member.shown} to ${file.address}${isOwn ? `: write ${settingsFile} and restart` : ""}`,
    async run(reporter) {
      await access.settled(withinMs);
      const isThere = member.clientUrls.includes(clientUrl);
      if (isOwn && !isThere) {
        const settings = addressSettings(joinPlanOf(file, settingsFile), file.movedCluster!);
        before = await changeSettings(settingsFile, settings);
        if (file.isSecure) await issueForMachines(options, [], true);
        await restarter.restart(member, reporter);
      } else if (!isThere) {
        for (const line of adviceFor(options, file)) reporter.info(line);
      }
      await access.answersAt(clientUrl, member, withinMs);
      await recordPeerUrls(access, member, to);
      before = undefined;
      await access.settled(withinMs);
      return `clients reach it at ${clientUrl}`;
    },
    async undo(reporter) {
      if (before === undefined) return undefined;
      await putText(settingsFile, before);
      await restarter.restart(member, reporter);
      return `${settingsFile} is as it was`;
    },
  };
}
