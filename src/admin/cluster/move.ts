// etcdctl cluster move: changes member addresses one at a time while the cluster runs.

import { includesUrl, isSameUrlList } from "../../platform/address/index.ts";
import { invalidArgument } from "../error.ts";
import type { Host } from "../init/plan.ts";
import type { MemberReport } from "../observe/member-report.ts";
import { checkStartable } from "../settings/check-startable.ts";
import { writeJoinFilesStep } from "./actions/write-join-files.ts";
import { recordPeerUrls } from "./add-member.ts";
import type { ClusterAccess } from "./cluster-access.ts";
import { editAddresses } from "./edit-addresses.ts";
import { toJoinPlan } from "./join-file.ts";
import { addressSettings, findLocalMember, type LocalMember } from "./local-member.ts";
import { issueForMachines } from "./machine-certificates.ts";
import { joinInstructions } from "./machine-files.ts";
import { buildMoves, type Move, orderMoves } from "./move-order.ts";
import type { JoinFileOptions } from "./options.ts";
import { createRestarter, type Restarter, type RestarterOptions } from "./restarter.ts";
import type { Step, Task } from "./steps.ts";
import { rejectDuringTlsMove } from "./tls-settings.ts";

const initialCheckMs = 15_000;

interface MoveOptions extends JoinFileOptions, RestarterOptions {
  /** The members to move, with their new addresses. */
  readonly hosts: readonly Host[];
}

interface Context {
  readonly options: MoveOptions;
  readonly access: ClusterAccess;
  readonly own: LocalMember | undefined;
  readonly restarter: Restarter;
}

/** @throws {AdminError} */
export async function planMove(access: ClusterAccess, options: MoveOptions): Promise<Task> {
  const { hosts } = options;
  const members = await access.waitUntilHealthy(initialCheckMs);
  const own = await findLocalMember(options.settingsFile, members);
  const pending = buildMoves(members, hosts).filter(
    ({ clientUrl, member, to }) => !includesUrl(member.clientUrls, clientUrl) || !isSameUrlList(member.peerUrls, to),
  );
  if (pending.length === 0) return { title: "the members have these addresses", notes: [], steps: [] };
  rejectDuringTlsMove(own);
  const { circular, ordered: moves } = orderMoves(pending);
  if (circular.length > 0) {
    const names = circular.map(({ member }) => member.name).join(", ");
    const advice = "stop them, give their machines the new addresses, and run this command there with --offline";
    throw invalidArgument(`${names} swap addresses, which is not possible while they run: ${advice}`);
  }
  const files = moves.map(({ file }) => file);
  const others = files.filter(({ name }) => name !== own?.member.name);
  const context = { options, access, own, restarter: await createRestarter(options) };
  return {
    title: `Move ${files.length} of ${members.length} members to new addresses, one at a time`,
    notes: ["each machine must already have its new address"],
    steps: [
      ...(others.length === 0
        ? []
        : [await writeJoinFilesStep({ ...options, files: others, hasOwn: false }, { options })]),
      ...(await Promise.all(moves.map((move) => moveStep(context, move)))),
    ],
  };
}

async function moveStep(context: Context, { clientUrl, file, member, to }: Move<MemberReport>): Promise<Step> {
  const { access, options, own, restarter } = context;
  const { settingsFile, waitMs: timeoutMs } = options;
  const isThere = includesUrl(member.clientUrls, clientUrl);
  const isLocal = own?.member.id === member.id && !isThere;
  const addresses = addressSettings(toJoinPlan(file, settingsFile), file.movedCluster!);
  const { config, listeners } = isLocal ? await editAddresses(settingsFile, addresses) : {};
  if (config !== undefined) await checkStartable(config, { env: options.env, writesCertificates: true });
  let isRecorded = false;
  return {
    text: `move ${member.shown} to ${file.address}${config ? `: write ${config.path} and restart${listeners}` : ""}`,
    async run(reporter) {
      await access.waitUntilHealthy(timeoutMs);
      if (config !== undefined) {
        await config.write();
        if (file.isSecure) await issueForMachines(options, [], true);
        await restarter.restart(member, reporter);
      } else if (!isThere) {
        for (const line of joinInstructions(options, file)) reporter.info(line);
      }
      await access.waitForEndpoint(clientUrl, member, timeoutMs);
      await recordPeerUrls(access, member, to);
      isRecorded = true;
      await access.waitUntilHealthy(timeoutMs);
      return `its client URL is ${clientUrl}`;
    },
    stops: restarter.findUnit(member),
    async undo(reporter) {
      const restored = isRecorded ? undefined : await config?.revert();
      if (restored !== undefined) await restarter.restart(member, reporter);
      return restored;
    },
  };
}
