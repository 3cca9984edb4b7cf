// etcdctl cluster move: changes member addresses one at a time while the cluster runs.

import { includesUrl, isSameUrlList } from "../../platform/address/index.ts";
import { invalidArgument } from "../error.ts";
import { known } from "../observe/fact.ts";
import { formatNames } from "../observe/member-report.ts";
import { toJoinPlan } from "./join-file.ts";
import { addressSettings } from "./local-member.ts";
import { buildMoves, type Destination, orderMoves } from "./move-order.ts";
import type { Observation } from "./observe-cluster.ts";
import type { JoinFileOptions } from "./options.ts";
import { nothingToDo, type Plan, type PlannedStep } from "./plan.ts";
import { quorumLossNotes } from "./restart.ts";
import { rejectDuringTlsMove } from "./tls-settings.ts";

export type MoveOptions = Destination & Pick<JoinFileOptions, "settingsFile">;

/** @throws {AdminError} */
export function planMove(seen: Observation, options: MoveOptions): Plan {
  const { settingsFile } = options;
  const [members, own] = [known(seen.members), known(seen.own)];
  const pending = buildMoves(members, options).filter(
    ({ clientUrl, member, to }) => !includesUrl(member.clientUrls, clientUrl) || !isSameUrlList(member.peerUrls, to),
  );
  if (pending.length === 0) return nothingToDo("the members have these addresses");
  rejectDuringTlsMove(own);
  const { circular, ordered: moves } = orderMoves(pending);
  if (circular.length > 0) {
    const names = formatNames(circular.map(({ member }) => member));
    const advice = "stop them, give their machines the new addresses, and run this command there with --offline";
    throw invalidArgument(`${names} swap addresses, which is not possible while they run: ${advice}`);
  }
  const files = moves.map(({ file }) => file).filter(({ name }) => name !== own?.member.name);
  const steps: PlannedStep[] = files.length === 0 ? [] : [{ kind: "write-join-files", files, hasOwn: false }];
  for (const move of moves) {
    const { clientUrl, file, member } = move;
    const [isThere, isOwn] = [includesUrl(member.clientUrls, clientUrl), own?.member.id === member.id];
    const settings =
      isOwn && !isThere ? addressSettings(toJoinPlan(file, settingsFile), file.movedCluster!) : undefined;
    steps.push({
      kind: "move-member",
      ...move,
      settings,
      isRemote: !isOwn,
      needsFile: !isOwn && !isThere,
    });
  }
  return {
    title: `Move ${moves.length} of ${members.length} members to new addresses, one at a time`,
    notes: ["each machine must already have its new address", ...quorumLossNotes(members)],
    steps,
  };
}
