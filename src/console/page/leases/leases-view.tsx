// Leases, their attached keys, and the locks and elections built on them.
import { useEffect, useState } from "preact/hooks";
import type { ByteText } from "../model/bytes.ts";
import { showBytes } from "../model/escapes.ts";
import type { Gateway } from "../model/gateway.ts";
import {
  findLockPrefix,
  type Lease,
  type LockQueue,
  leaseHex,
  listLeases,
  readLease,
  readLockQueue,
} from "../model/leases.ts";
import { isDenied } from "../model/users.ts";
import { type App, useApp, useLoad } from "../ui/app.ts";
import { formatRoute } from "../ui/route.ts";
import { Button, Command, Dialog, Failure, Note } from "../ui/widgets.tsx";

interface LeaseList {
  readonly total: number;
  readonly leases: readonly Lease[];
  readonly contests: readonly LockQueue[];
  readonly readAt: number;
}

const leasesPerStep = 200;
/** Browsers open six connections to a server. */
const readersMax = 5;

async function readAll<T, R>(items: readonly T[], read: (item: T) => Promise<R>): Promise<R[]> {
  const results: R[] = new Array(items.length);
  const entries = items.entries();
  const reader = async () => {
    for (const [at, item] of entries) results[at] = await read(item);
  };
  await Promise.all(Array.from({ length: readersMax }, reader));
  return results;
}

async function readLeases(gateway: Gateway, wanted: number, signal: AbortSignal): Promise<LeaseList> {
  const ids = await listLeases(gateway);
  const found = await readAll(ids.slice(0, wanted), (id) => readLease(gateway, id, signal));
  const leases = found.filter((lease) => lease !== undefined);
  const prefixes = new Set<ByteText>();
  for (const { id, keys } of leases) {
    for (const key of keys) {
      const prefix = findLockPrefix(key, id);
      if (prefix !== undefined) prefixes.add(prefix);
    }
  }
  const contests = await readAll([...prefixes], (prefix) =>
    readLockQueue(gateway, prefix, signal).catch((error: unknown) => {
      if (isDenied(error)) return { prefix, entries: [] };
      throw error;
    }),
  );
  return {
    total: ids.length,
    leases: leases.sort((a, b) => a.secondsLeft - b.secondsLeft),
    contests: contests.filter(({ entries }) => entries.length > 0),
    readAt: Date.now(),
  };
}

/** The current time, updated every second. */
function useNow(): number {
  const [now, setNow] = useState(Date.now);
  useEffect(() => {
    const timer = setInterval(() => setNow(Date.now()), 1000);
    return () => clearInterval(timer);
  }, []);
  return now;
}

export function LeasesView() {
  const { gateway, t, format } = useApp();
  const [wanted, setWanted] = useState(leasesPerStep);
  const [revoked, setRevoked] = useState<Lease>();
  const loaded = useLoad((signal) => readLeases(gateway, wanted, signal), [wanted]);
  const now = useNow();
  const { value, error, reload } = loaded;
  return (
    <div class="page">
      <div class="title-row">
        <h1>{t.leasesTitle}</h1>
        <Button onClick={reload}>{t.refresh}</Button>
      </div>
      <Failure error={error} onRetry={reload} />
      {value === undefined && loaded.isLoading && <p class="faint">{t.loading}</p>}
      {value !== undefined && (
        <>
          <h2>{t.contests}</h2>
          {value.contests.length === 0 && <Note>{t.noContests}</Note>}
          <div class="cards">
            {value.contests.map((contest) => (
              <LockQueueCard key={contest.prefix} contest={contest} />
            ))}
          </div>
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
                    <td class="number nowrap">{format.seconds(lease.secondsLeft - (now - value.readAt) / 1000)}</td>
                    <td class="number nowrap">{format.seconds(lease.grantedSeconds)}</td>
                    <td>
                      <LeasedKeys keys={lease.keys} />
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
          {value.total > wanted && (
            <p>
              {t.leasesShown(format.number(value.leases.length), format.number(value.total))}{" "}
              <Button onClick={() => setWanted(wanted + leasesPerStep)}>{t.showMore}</Button>
            </p>
          )}
        </>
      )}
      {revoked !== undefined && (
        <RevokeDialog lease={revoked} onClose={() => setRevoked(undefined)} onChange={reload} />
      )}
    </div>
  );
}

const keysShown = 5;

function LeasedKeys({ keys }: { readonly keys: readonly ByteText[] }) {
  const { t, format } = useApp();
  if (keys.length === 0) return <span class="faint">{t.noKeys}</span>;
  return (
    <ul class="plain code">
      {keys.slice(0, keysShown).map((key) => (
        <li key={key}>
          <a href={formatRoute("keys", { kind: "key", bytes: key })}>{showBytes(key)}</a>
        </li>
      ))}
      {keys.length > keysShown && <li>{t.andMore(format.number(keys.length - keysShown))}</li>}
    </ul>
  );
}

function LockQueueCard({ contest: { prefix, entries } }: { readonly contest: LockQueue }) {
  const { t } = useApp();
  const [holder, ...waiting] = entries;
  const line = (entry: (typeof entries)[number]) => (
    <>
      <a class="code" href={formatRoute("keys", { kind: "key", bytes: entry.key })}>
        {leaseHex(entry.lease)}
      </a>
      {entry.value !== "" && <span class="code value-line">{showBytes(entry.value).slice(0, 80)}</span>}
    </>
  );
  return (
    <section class="card" aria-label={showBytes(prefix)}>
      <h3 class="code">{showBytes(prefix)}</h3>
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
        </dd>
      </dl>
    </section>
  );
}

interface RevokeDialogProps {
  readonly lease: Lease;
  readonly onClose: () => void;
  readonly onChange: () => void;
}

async function revoke({ gateway }: App, { id }: Lease): Promise<void> {
  await gateway.call("lease/revoke", { ID: id });
}

function RevokeDialog({ lease, onClose, onChange }: RevokeDialogProps) {
  const app = useApp();
  const { t, format, host, notify } = app;
  const [error, setError] = useState<unknown>();
  const run = async () => {
    try {
      await revoke(app, lease);
      notify({ text: t.revoked });
      onClose();
      onChange();
    } catch (error) {
      setError(error);
    }
  };
  return (
    <Dialog title={t.revokeTitle} onClose={onClose}>
      <p>{t.revokeHint(lease.keys.length, format.number(lease.keys.length))}</p>
      <LeasedKeys keys={lease.keys} />
      <Failure error={error} />
      <Command>{`${host.command} lease revoke ${leaseHex(lease.id)}`}</Command>
      <footer>
        <Button kind="danger" onClick={run}>
          {t.revoke}
        </Button>
        <Button onClick={onClose}>{t.cancel}</Button>
      </footer>
    </Dialog>
  );
}
