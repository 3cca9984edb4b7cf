// Cluster status and maintenance operations.
import { useEffect, useRef, useState } from "preact/hooks";
import type { ConsoleMember, ConsoleMembers } from "../../contract.ts";
import { useApp } from "../ui/app.ts";
import { Freshness, useLive } from "../ui/live.tsx";
import { Button, Note } from "../ui/widgets.tsx";
import { type ActionContext, canChange, memberActions, memberHex, memberName } from "./actions.ts";
import { Charts } from "./charts.tsx";
import { ClusterDialog, type DialogName } from "./dialogs.tsx";
import { Backups, Certificates, Findings, Proxies } from "./reports.tsx";

/** Keeps only the list. An old state, such as "leader", would mislead, and no action may be based on it. */
function withoutState(last: ConsoleMembers | undefined): ConsoleMembers {
  const members = (last?.members ?? []).map(({ status: _, ...member }) => member);
  return { members, alarms: [], mayAdminister: last?.mayAdminister ?? true };
}

/** The reports are polled rarely, so they are woken when the table shows something that they would mention. */
function useWakeOnChange(state: ConsoleMembers | undefined): void {
  const { live } = useApp();
  const members = state?.members.map(({ name, isLearner, status }) => [name, isLearner, status !== undefined]);
  const summary = state && JSON.stringify([members, state.alarms]);
  const last = useRef(summary);
  useEffect(() => {
    if (last.current !== undefined) live.wake();
    last.current = summary;
  }, [summary]);
}

export function ClusterView() {
  const { t, host } = useApp();
  const members = useLive<ConsoleMembers>((gateway) => gateway.callHost("members"), { everyMs: 5_000 });
  useWakeOnChange(members.value);
  const [dialogs, setDialogs] = useState<readonly DialogName[]>([]);
  const open = (name: DialogName) => setDialogs([...dialogs, name]);
  const state = (members.staleSince === undefined && members.value) || withoutState(members.value);
  const list = state.members.toSorted((a, b) =>
    memberName(a).localeCompare(memberName(b), undefined, { numeric: true }),
  );
  const context: ActionContext = { ...state, t, command: host.command, members: list };
  const { alarms } = state;
  const isComplete = state.leaderId !== undefined && list.every(({ name, status }) => name === "" || status);
  const nameOf = (id: string) =>
    id === "0" ? t.wholeCluster : memberName(list.find((member) => member.id === id) ?? { id, name: "" });
  return (
    <div class="page">
      <div class="title-row">
        <h1>{t.clusterTitle}</h1>
        {canChange(context) && (
          <div class="title-actions">
            <Button onClick={() => open({ kind: "compact" })}>{t.compactDots}</Button>
            <Button onClick={() => open({ kind: "add" })}>{t.addMemberDots}</Button>
          </div>
        )}
      </div>
      <Freshness of={members} />
      {alarms.length > 0 && (
        <Note kind="bad">
          <span role="alert">{alarms.map(({ memberId, name }) => t.alarmAt(name, nameOf(memberId))).join("; ")}</span>
          {canChange(context) && <Button onClick={() => open({ kind: "disarm" })}>{t.disarmDots}</Button>}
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
                <MemberRow key={member.id} member={member} context={context} onOpen={open} />
              ))}
            </tbody>
          </table>
        </div>
      )}
      {alarms.length === 0 && isComplete && <p class="faint small">{t.noAlarms}</p>}
      {!state.mayAdminister && <p class="faint small">{t.needsRoot}</p>}
      {state.mayAdminister && state.servingId !== undefined && list.length > 1 && (
        <p class="faint small">{t.onlyServingMember(nameOf(state.servingId))}</p>
      )}
      {members.value !== undefined && <Charts latest={members.value} members={list} />}
      <Proxies />
      <Findings />
      <div class="columns">
        <Certificates />
        <Backups />
      </div>
      {dialogs.length > 0 && (
        <ClusterDialog
          key={dialogs.length}
          name={dialogs.at(-1)!}
          context={context}
          onOpen={open}
          onClose={() => setDialogs((current) => current.filter((name) => name !== dialogs.at(-1)))}
        />
      )}
    </div>
  );
}

interface MemberRowProps {
  readonly member: ConsoleMember;
  readonly context: ActionContext;
  readonly onOpen: (name: DialogName) => void;
}

const actionKinds = Object.keys(memberActions) as readonly (keyof typeof memberActions)[];

function MemberRow({ member, context, onOpen }: MemberRowProps) {
  const { t, format } = useApp();
  const { status, name, id, clientUrls, peerUrls, failure, unqueried } = member;
  return (
    <tr>
      <th scope="row">
        {memberName(member)}
        <small class="code nowrap">
          {name !== "" && memberHex(id)}
          {(clientUrls.length > 0 ? clientUrls : peerUrls).map((url) => (
            <div key={url}>{url}</div>
          ))}
        </small>
      </th>
      <td>
        <StateBadge member={member} />
        {failure !== undefined && <small>{failure}</small>}
        {unqueried !== undefined && <small>{t.unqueriedReasons[unqueried]}</small>}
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
      <td class="number">
        {status?.lagEntries !== undefined && t.entries(status.lagEntries, format.number(status.lagEntries))}
      </td>
      <td class="row-actions">
        {actionKinds
          .filter((kind) => memberActions[kind](member, context) !== undefined)
          .map((kind) => (
            <Button key={kind} kind="quiet" onClick={() => onOpen({ kind, memberId: id })}>
              {t[`${kind}Dots`]}
            </Button>
          ))}
      </td>
    </tr>
  );
}

function StateBadge({ member: { name, status, isLearner, unqueried } }: { readonly member: ConsoleMember }) {
  const { t } = useApp();
  if (status?.isLeader) return <span class="badge accent">{t.leader}</span>;
  const role = <span class="badge">{isLearner ? t.learner : t.follower}</span>;
  if (status !== undefined) return role;
  return (
    <>
      {isLearner && role} <span class="badge bad">{name === "" ? t.unstarted : unqueried ? t.unqueried : t.away}</span>
    </>
  );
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
