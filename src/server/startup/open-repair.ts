import type { Clock, DataCondition, Disk, Logger } from "../../platform/base/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import type { Metrics, SystemdNotify } from "../../platform/host/index.ts";
import { openLevelBackend } from "../../store/backend/index.ts";
import { type DataFault, type MemberDeps, type MemberDirs, Repair, type RepairSources } from "../core/index.ts";
import { fetchDataPosition, fetchDataReport, peerDialer, StoreInbox } from "../peer/index.ts";
import { type MemberTls, tlsAsClient } from "../process/index.ts";
import type { Listeners } from "./listeners.ts";
import type { MovedMembers } from "./moved-members.ts";
import { reportMigration } from "./report-migration.ts";

interface OpenRepairDeps {
  readonly dirs: MemberDirs;
  readonly disk: Disk;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: Metrics;
  readonly listeners: Listeners;
  readonly tls: MemberTls;
  readonly moved: MovedMembers | undefined;
  readonly notify: Pick<SystemdNotify, "progress">;
  readonly fault: DataFault | undefined;
}

const states: readonly DataCondition["state"][] = [
  "intact",
  "damaged",
  "diverged",
  "disputed",
  "repairing",
  "failing-disk",
];

/** Time that systemd grants for copying a backend. */
const extendMs = 30 * 60_000;

/** Connects the repair of a member's data to its machine, to the other members and to monitoring. */
export function openRepair(
  settings: Settings,
  deps: OpenRepairDeps,
): Pick<MemberDeps, "openBackend"> & { readonly repair: Repair } {
  const { dirs, disk, logger, metrics, listeners, notify } = deps;
  const inbox = new StoreInbox();
  const status = { condition: () => repair.condition, position: () => repair.position };
  const serveStatus = (): void => listeners.serveRepairing(settings, { ...deps, ...status, inbox });
  const report = reportMigration(deps);
  const onMigration: typeof report = (progress) => {
    serveStatus();
    report(progress);
  };
  const repair: Repair = new Repair({
    ...deps,
    name: settings.name,
    isAutomatic: settings.autoRepair,
    checkIntervalMs: settings.dataCheckIntervalMs,
    sources: connectSources(settings, { ...deps, inbox }),
    openOffline: (path) => openLevelBackend({ path, disk, logger, onMigration }),
    onMigration,
    onDelay({ detail, remedy }) {
      serveStatus();
      notify.progress(`NOT SERVING: ${[detail, remedy].filter(Boolean).join("; ")}`, extendMs);
    },
  });
  for (const state of states) {
    metrics.etcd.etcd_server_data_state.labels(state).readFrom(() => Number(repair.condition.state === state));
  }
  metrics.etcd.etcd_server_data_repairs.readFrom(() => repair.condition.repairs.length);
  return { repair, openBackend: () => openLevelBackend({ ...deps, path: dirs.store, onMigration }) };
}

function connectSources(settings: Settings, deps: OpenRepairDeps & { readonly inbox: StoreInbox }): RepairSources {
  const { clock, logger, tls, moved, inbox } = deps;
  const routes = tls.peerRoutes;
  // These requests use no connection pool, so the dialer does not have to be closed.
  const { dial } = peerDialer(routes);
  const ownPeerUrls = settings.initialAdvertisePeerUrls.map(({ href }) => href);
  return {
    inspect: (peerUrls, query) => fetchDataReport(peerUrls, query, { clock, dial }),
    locate: (member) => fetchDataPosition((moved?.placeOf(member) ?? member).peerUrls, { clock, dial }),
    // The module is loaded lazily, because it needs the full client library and few members ever fetch a store.
    async *fetch(own, from) {
      const { fetchStore } = await import("./fetch-store.ts");
      const sources = { clock, logger, inbox, ownPeerUrls, routes, tls: tlsAsClient(settings) };
      yield* fetchStore(own, moved?.placeOf(from) ?? from, sources);
    },
  };
}
