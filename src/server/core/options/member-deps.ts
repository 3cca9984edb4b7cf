import type { Clock, Disk, Logger, Random } from "../../../platform/base/index.ts";
import type { Metrics } from "../../../platform/host/index.ts";
import type { Backend } from "../../../store/backend/index.ts";
import type { Sha1 } from "../../../store/membership/index.ts";
import type { PeerHandler, PeerTransport } from "../../peer/index.ts";
import type { Credentials } from "./credentials.ts";

/** Ids of the cluster and the member that own the WAL and the backend. */
export interface MemberIdentity {
  readonly memberId: bigint;
  readonly clusterId: bigint;
}

/** External dependencies, passed in by the composition root. */
export interface MemberDeps {
  readonly clock: Clock;
  readonly random: Random;
  readonly disk: Disk;
  readonly logger: Logger;
  readonly metrics: Metrics;
  /** Opens the backend at `dirs.store`, or creates it. */
  openBackend(): Promise<Backend>;
  readonly sha1: Sha1;
  readonly credentials: Credentials;
  /** Creates the peer transport, which passes incoming traffic to `handler`. Called once, before anything is sent. */
  connect(own: MemberIdentity, handler: PeerHandler): PeerTransport;
  /** The member cannot continue: the process must exit, or start again for a `RepairNeededError`. */
  fatal(error: unknown): void;
}

export interface MemberPlace {
  readonly id: bigint;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
}

/** Paths in the data directory. */
export interface MemberDirs {
  readonly wal: string;
  readonly snap: string;
  readonly store: string;
}
