// Cluster status and maintenance operations.
import { useState } from "preact/hooks";
import type { ConsoleMember, ConsoleMembers } from "../../contract.ts";
import { type Action, ActionDialog } from "../ui/action-dialog.tsx";
import { useApp } from "../ui/app.ts";
import { Freshness, useLive } from "../ui/live.tsx";
import { Button, Note } from "../ui/widgets.tsx";
import {
  type ActionContext,
  defragment,
  disarm,
  memberHex,
  memberName,
  moveLeader,
  promote,
  readAlarms,
  remove,
} from "./actions.ts";
import { AddMemberDialog } from "./add-member-dialog.tsx";
import { Charts } from "./charts.tsx";
import { Backups, Certificates, Findings, Proxies } from "./reports.tsx";

export function ClusterView() {
  const { t, host } = useApp();
  const members = useLive<ConsoleMembers>((gateway) => gateway.callHost("members"), { everyMs: 5_000 });
  const alarms = useLive(readAlarms, { everyMs: 5_000 });
  const [action, setAction] = useState<Action>();
  const [isAdding, setAdding] = useState(false);
  // An old state of a member, such as "leader", would mislead.
  const isCurrent = members.error === undefined;
  const known: readonly ConsoleMember[] = (members.value?.members ?? []).map(({ status, ...member }) =>
    isCurrent && status ? { ...member, status } : member,
  );
  const list = known.toSorted((a, b) => memberName(a).localeCompare(memberName(b), undefined, { numeric: true }));
  const context: ActionContext = { t, command: host.command, members: list };
  const nameOf = (id: string) =>
    id === "0" ? t.wholeCluster : memberName(list.find((member) => member.id === id) ?? { id, name: "" });
  return (
    <div class="page">
      <div class="title-row">
        <h1>{t.clusterTitle}</h1>
        <Button onClick={() => setAdding(true)}>{t.addMemberDots}</Button>
      </div>
      <Freshness of={members} />
      {alarms.value !== undefined && alarms.value.length > 0 && (
        <Note kind="bad">
          <span role="alert">
            {alarms.value.map(({ memberId, name }) => t.alarmAt(name, nameOf(memberId))).join("; ")}
          </span>
          <Button onClick={() => setAction(disarm(alarms.value!, context))}>{t.disarmDots}</Button>
        </Note>
      )}
      {members.value !== undefined && (
        <div class="scrolled">
          <table class="members">
            <thead>
              <tr>
                <th>{t.member}</th>
                <th>{t.state}</th>
                <th>{t.version}</th>
                <th class="number">{t.store}</th>
                <th class="number">{t.revision}</th>
                <th class="number">{t.lag}</th>
                <th>{t.actions}</th>
              </tr>
            </thead>
            <tbody>
              {list.map((member) => (
                <MemberRow key={member.id} member={member} context={context} onAction={setAction} />
              ))}
            </tbody>
          </table>
        </div>
      )}
      {alarms.value?.length === 0 && alarms.error === undefined && <p class="faint small">{t.noAlarms}</p>}
      {members.value !== undefined && <Charts latest={members.value} members={list} />}
      <Proxies />
      <Findings />
      <div class="columns">
        <Certificates />
        <Backups />
      </div>
      {action !== undefined && <ActionDialog action={action} onClose={() => setAction(undefined)} />}
      {isAdding && <AddMemberDialog onClose={() => setAdding(false)} />}
    </div>
  );
}

interface MemberRowProps {
  readonly member: ConsoleMember;
  readonly context: ActionContext;
  readonly onAction: (action: Action) => void;
}

function MemberRow({ member, context, onAction }: MemberRowProps) {
  const { t, host, format } = useApp();
  const { status, isLearner, id, clientUrls, peerUrls, failure } = member;
  const isServing = id === host.memberId;
  const isReachable = status !== undefined && (isServing || host.unanswered.otherMembers === undefined);
  const button = (label: string, make: typeof remove) => (
    <Button kind="quiet" onClick={() => onAction(make(member, context))}>
      {label}
    </Button>
  );
  return (
    <tr>
      <th scope="row">
        {memberName(member)}
        <small class="code nowrap">
          {memberHex(id)}
          {(clientUrls.length > 0 ? clientUrls : peerUrls).map((url) => (
            <div key={url}>{url}</div>
          ))}
        </small>
      </th>
      <td>
        <StateBadge member={member} />
        {failure !== undefined && <small>{failure}</small>}
        {status?.errors.map((error) => (
          <small key={error} class="bad-text">
            {error}
          </small>
        ))}
      </td>
      <td class="nowrap">
        {status?.version}
        {member.counters?.release !== undefined && <small>{t.release(member.counters.release)}</small>}
      </td>
      <td class="number">{status !== undefined && <StoreSize status={status} />}</td>
      <td class="number">{status !== undefined && format.number(BigInt(status.revision))}</td>
      <td class="number">{status?.lagEntries !== undefined && t.entries(format.number(status.lagEntries))}</td>
      <td class="row-actions">
        {isLearner && button(t.promoteDots, promote)}
        {!isLearner && isReachable && !status.isLeader && button(t.moveLeaderDots, moveLeader)}
        {isReachable && button(t.defragmentDots, defragment)}
        {button(t.removeDots, remove)}
      </td>
    </tr>
  );
}

function StateBadge({ member: { status, isLearner } }: { readonly member: ConsoleMember }) {
  const { t } = useApp();
  if (status === undefined) return <span class="badge bad">{t.away}</span>;
  if (status.isLeader) return <span class="badge accent">{t.leader}</span>;
  return <span class="badge">{isLearner ? t.learner : t.follower}</span>;
}

function StoreSize({ status }: { readonly status: NonNullable<ConsoleMember["status"]> }) {
  const { t, format } = useApp();
  const { storeBytes, storeBytesInUse, quotaBytes } = status;
  return (
    <>
      {format.bytes(storeBytes)}
      <small>{t.inUse(format.bytes(storeBytesInUse))}</small>
      {quotaBytes !== undefined && (
        <meter
          min={0}
          max={quotaBytes}
          high={quotaBytes * 0.8}
          value={storeBytes}
          aria-label={t.quota(format.bytes(quotaBytes))}
          title={t.quota(format.bytes(quotaBytes))}
        />
      )}
    </>
  );
}
