import type { Clock, Logger, Random } from "../../../platform/base/index.ts";
import type { Metrics } from "../../../platform/host/index.ts";
import type { Backend } from "../../../store/backend/index.ts";
import type { StateRecord } from "../../../store/datadir/state/index.ts";
import type { Sha1 } from "../../../store/membership/index.ts";
import type { PeerHandler, PeerTransport } from "../../peer/index.ts";
import type { OpenedLog } from "../consensus/opened-log.ts";
import type { QuotaAlarm } from "../maintenance/quota-alarm.ts";
import type { RevisionsFile } from "../maintenance/revisions-file.ts";
import type { Cluster } from "../membership/cluster.ts";
import type { Credentials } from "../options/credentials.ts";
import type { MemberIdentity } from "../options/member-deps.ts";
import type { Repair } from "../repair/repair.ts";
import type { KeptBackends } from "../snapshots/kept-backends.ts";
import type { StoreFiles } from "../snapshots/store-files.ts";
import type { TermFile } from "../snapshots/term-file.ts";
import type { LiveState } from "../state-machine/live-state.ts";
import type { LoadedState, LoadOptions } from "../state-machine/load-state.ts";

/** What a member needs to run: its external dependencies, and the content of its data directory. */
export interface RuntimeDeps {
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly metrics: Metrics;
  readonly sha1: Sha1;
  readonly credentials: Credentials;
  readonly log: OpenedLog;
  readonly cluster: Cluster;
  readonly state: LiveState;
  /** Loads the state from a backend. */
  load(backend: Backend, options: LoadOptions): Promise<LoadedState>;
  readonly storeFiles: StoreFiles;
  readonly record: StateRecord;
  readonly termFile: TermFile;
  readonly keptBackends: KeptBackends;
  /** Without it, the data is neither checked nor repaired. */
  readonly repair?: Repair;
  /** Without it, only an operator ends a NOSPACE alarm. */
  readonly quotaAlarm?: QuotaAlarm | undefined;
  /** Only for periodic compaction. */
  readonly revisionsFile?: RevisionsFile | undefined;
  connect(own: MemberIdentity, handler: PeerHandler): PeerTransport;
  fatal(error: unknown): void;
}
