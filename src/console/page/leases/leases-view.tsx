// Leases, their attached keys, and the locks and elections built on them.
import { useState } from "preact/hooks";
import type { ConsoleLease, ConsoleLeases, ConsoleLockQueue } from "../../contract.ts";
import { fromBase64 } from "../model/bytes.ts";
import { showBytes } from "../model/escapes.ts";
import { leaseHex } from "../model/leases.ts";
import { type Action, ActionDialog } from "../ui/action-dialog.tsx";
import { type App, useApp } from "../ui/app.ts";
import { Freshness, useLive } from "../ui/live.tsx";
import { formatRoute } from "../ui/route.ts";
import { Button, Note } from "../ui/widgets.tsx";

const rowsPerStep = 200;

export function LeasesView() {
  const app = useApp();
  const { t, format } = app;
  const [limit, setLimit] = useState(rowsPerStep);
  const [revoked, setRevoked] = useState<ConsoleLease>();
  const live = useLive<ConsoleLeases>((gateway) => gateway.callHost("leases", { limit }), {
    everyMs: 2_000,
    // The host makes a call for each lease.
    restFactor: 10,
    inputs: [limit],
  });
  const { value } = live;
  const more = (shown: number, total: number) =>
    shown < total && (
      <p>
        {t.rowsShown(format.number(shown), format.number(total))}{" "}
        <Button onClick={() => setLimit(limit + rowsPerStep)}>{t.showMore}</Button>
      </p>
    );
  return (
    <div class="page">
      <h1>{t.leasesTitle}</h1>
      <Freshness of={live} />
      {value !== undefined && (
        <>
          <h2>{t.contests}</h2>
          {value.queueCount === 0 && <Note>{t.noContests}</Note>}
          <div class="cards">
            {value.queues.map((queue) => (
              <LockQueueCard key={queue.prefix} queue={queue} />
            ))}
          </div>
          {more(value.queues.length, value.queueCount)}
          <h2>{t.leases}</h2>
          {value.leases.length === 0 ? (
            <Note>{t.noLeases}</Note>
          ) : (
            <table>
              <thead>
                <tr>
                  <th>{t.lease}</th>
                  <th class="number">{t.timeLeft}</th>
                  <th class="number">{t.timeGranted}</th>
                  <th>{t.keys}</th>
                  <th />
                </tr>
              </thead>
              <tbody>
                {value.leases.map((lease) => (
                  <tr key={lease.id}>
                    <td class="code">{leaseHex(lease.id)}</td>
                    <td class="number nowrap">{format.seconds(lease.secondsLeft)}</td>
                    <td class="number nowrap">{format.seconds(lease.grantedSeconds)}</td>
                    <td>
                      <LeasedKeys lease={lease} />
                    </td>
                    <td>
                      <Button kind="quiet" onClick={() => setRevoked(lease)}>
                        {t.revokeDots}
                      </Button>
                    </td>
                  </tr>
                ))}
              </tbody>
            </table>
          )}
          {more(value.leases.length, value.leaseCount)}
        </>
      )}
      {revoked !== undefined && (
        <ActionDialog action={revoke(revoked, app)} onClose={() => setRevoked(undefined)}>
          <LeasedKeys lease={revoked} />
        </ActionDialog>
      )}
    </div>
  );
}

function revoke({ id, keyCount }: ConsoleLease, { t, format, host }: App): Action {
  return {
    title: t.revokeTitle,
    explanation: t.revokeHint(keyCount, format.number(keyCount)),
    label: t.revoke,
    command: `${host.command} lease revoke ${leaseHex(id)}`,
    isDangerous: true,
    run: (gateway) => gateway.call("lease/revoke", { ID: id }),
  };
}

function LeasedKeys({ lease: { keys, keyCount } }: { readonly lease: ConsoleLease }) {
  const { t, format } = useApp();
  if (keyCount === 0) return <span class="faint">{t.noKeys}</span>;
  return (
    <ul class="plain code">
      {keys.map(fromBase64).map((key) => (
        <li key={key}>
          <a href={formatRoute("keys", { kind: "key", bytes: key })}>{showBytes(key)}</a>
        </li>
      ))}
      {keyCount > keys.length && <li>{t.andMore(format.number(keyCount - keys.length))}</li>}
    </ul>
  );
}

function LockQueueCard({ queue: { prefix, entries, entryCount } }: { readonly queue: ConsoleLockQueue }) {
  const { t, format } = useApp();
  const [holder, ...waiting] = entries;
  const name = showBytes(fromBase64(prefix));
  const line = ({ key, lease, value }: (typeof entries)[number]) => (
    <>
      <a class="code" href={formatRoute("keys", { kind: "key", bytes: fromBase64(key) })}>
        {leaseHex(lease)}
      </a>
      {value !== "" && <span class="code value-line">{showBytes(fromBase64(value))}</span>}
    </>
  );
  return (
    <section class="card" aria-label={name}>
      <h3 class="code">{name}</h3>
      <dl>
        <dt>{t.holds}</dt>
        <dd>{line(holder!)}</dd>
        <dt>{t.waits}</dt>
        <dd>
          {waiting.length === 0 ? (
            <span class="faint">{t.nobody}</span>
          ) : (
            <ol>
              {waiting.map((entry) => (
                <li key={entry.key}>{line(entry)}</li>
              ))}
            </ol>
          )}
          {entryCount > entries.length && t.andMore(format.number(entryCount - entries.length))}
        </dd>
      </dl>
    </section>
  );
}
