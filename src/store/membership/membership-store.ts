// The members of the cluster. Buckets, in etcd's format:
//
//   members           hex id             the member as JSON
//   members_removed   hex id             removed
//   cluster           clusterVersion     3.5.0
//   cluster           downgrade          {"target-version":"3.4.0","enabled":true}

import { type ClusterMember, formatHexId, goJsonString } from "../../platform/base/index.ts";
import type { Backend } from "../backend/index.ts";
import { byId } from "./member.ts";
import { decodeMember, encodeMember, parseBoolean, parseObject, parseString } from "./member-json.ts";
import type { ClusterChange, ConfigurationChange, Downgrade } from "./membership-change.ts";
import { learnersMaxDefault, type MembershipView, validateChange } from "./validate-change.ts";
import { isNewer } from "./version.ts";

const removedMark = Buffer.from("removed");
const versionKey = Buffer.from("clusterVersion");
const downgradeKey = Buffer.from("downgrade");
/** The first cluster version in which `learnersMax` applies. */
const firstWithMoreLearners = "3.5.0";

interface MembershipOptions {
  readonly backend: Pick<Backend, "put" | "delete">;
  /** @default 1 */
  readonly learnersMax?: number;
  readonly onWrite?: WriteListener;
}

/**
 * Called for each v2 store write that a change causes on upstream members, which also keep the membership there. These
 * writes advance the same index as other v2 writes.
 */
export type WriteListener = (action: "create" | "set" | "update" | "delete", path: string) => void;

/** The replicated membership: the same on every member that has applied the same entries. */
export class MembershipStore implements MembershipView {
  readonly #backend: MembershipOptions["backend"];
  readonly #learnersMax: number | undefined;
  readonly #onWrite: WriteListener;
  readonly #members = new Map<bigint, ClusterMember>();
  readonly #removed = new Set<bigint>();
  #version: string | undefined;
  #downgrade: Downgrade = { enabled: false, targetVersion: "" };

  constructor({ backend, learnersMax, onWrite = () => undefined }: MembershipOptions) {
    this.#backend = backend;
    this.#learnersMax = learnersMax;
    this.#onWrite = onWrite;
  }

  /** The members are sorted by ID. */
  members(): ClusterMember[] {
    return [...this.#members.values()].sort(byId);
  }

  member(id: bigint): ClusterMember | undefined {
    return this.#members.get(id);
  }

  /** Whether the member was removed. A removed ID can never rejoin. */
  isRemoved(id: bigint): boolean {
    return this.#removed.has(id);
  }

  removedIds(): readonly bigint[] {
    return [...this.#removed];
  }

  /** The version that all members understand, `3.5.0`; undefined until it is set. */
  get clusterVersion(): string | undefined {
    return this.#version;
  }

  get downgrade(): Downgrade {
    return this.#downgrade;
  }

  /** @throws {EtcdError} see `validateChange` */
  validate(change: ConfigurationChange): void {
    validateChange(this, change, this.#learnersMaxFor(change));
  }

  /** etcd 3.4 allows only one learner. While the cluster may have 3.4 members, all members must apply that limit. */
  #learnersMaxFor(change: ConfigurationChange): number | undefined {
    const isOld = this.#version === undefined || isNewer(firstWithMoreLearners, this.#version);
    if (isOld) return learnersMaxDefault;
    return (change.kind === "add" ? change.learnersMax : undefined) ?? this.#learnersMax;
  }

  /** Applies a change that `validate` accepted. */
  applyConfiguration(change: ConfigurationChange): void {
    switch (change.kind) {
      case "add":
        this.#put(change.member);
        this.#onWrite("create", v2Path(change.member.id, "raftAttributes"));
        break;
      case "promote":
        this.#change(change.id, { isLearner: false });
        this.#onWrite("update", v2Path(change.id, "raftAttributes"));
        break;
      case "update":
        this.#change(change.id, { peerUrls: change.peerUrls, isLearner: change.isLearner });
        this.#onWrite("update", v2Path(change.id, "raftAttributes"));
        break;
      case "remove":
        this.#onWrite("delete", v2Path(change.id));
        this.#onWrite("create", `/0/removed_members/${formatHexId(change.id)}`);
        this.#members.delete(change.id);
        this.#removed.add(change.id);
        this.#backend.delete("members", memberKey(change.id));
        this.#backend.put("members_removed", memberKey(change.id), removedMark);
        break;
    }
  }

  /** @param isHidden upstream members skip the entry, so it must not use up an index of the v2 store */
  applyCluster(change: ClusterChange, { isHidden = false } = {}): void {
    const onWrite = isHidden ? undefined : this.#onWrite;
    switch (change.kind) {
      case "attributes":
        if (this.#members.has(change.id)) onWrite?.("set", v2Path(change.id, "attributes"));
        this.#change(change.id, change.attributes);
        break;
      case "version":
        if (this.#risesAboveTarget(change.version)) {
          this.#setDowngrade({ enabled: false, targetVersion: "" });
        }
        this.#version = change.version;
        this.#backend.put("cluster", versionKey, Buffer.from(change.version));
        onWrite?.("set", "/0/version");
        break;
      case "downgrade":
        this.#setDowngrade(change.downgrade);
        break;
    }
  }

  /** Clears the downgrade state locally, without raft. Use it only on exported data. */
  forgetDowngrade(): void {
    this.#downgrade = { enabled: false, targetVersion: "" };
    this.#backend.delete("cluster", downgradeKey);
  }

  /** Whether this version raises a downgraded cluster again, which ends the downgrade (see `Downgrades.cancel`). */
  #risesAboveTarget(version: string): boolean {
    const { enabled, targetVersion } = this.#downgrade;
    if (!enabled || this.#version !== targetVersion) return false;
    return isNewer(version, targetVersion);
  }

  #setDowngrade(downgrade: Downgrade): void {
    this.#downgrade = downgrade;
    this.#backend.put("cluster", downgradeKey, Buffer.from(encodeDowngrade(downgrade)));
  }

  /** Ignores removed members, whose attributes may arrive late. */
  #change(id: bigint, fields: Partial<ClusterMember>): void {
    const member = this.#members.get(id);
    if (member !== undefined) this.#put({ ...member, ...fields });
  }

  #put(member: ClusterMember): void {
    this.#members.set(member.id, member);
    this.#backend.put("members", memberKey(member.id), Buffer.from(encodeMember(member)));
  }

  /** Loads the membership from the backend. @throws {BackendError | MembershipFormatError} */
  async load(backend: Pick<Backend, "entries" | "get">): Promise<void> {
    for await (const chunk of backend.entries("members")) {
      for (const { value } of chunk) {
        const member = decodeMember(value.toString());
        this.#members.set(member.id, member);
      }
    }
    for await (const chunk of backend.entries("members_removed")) {
      for (const { key } of chunk) this.#removed.add(BigInt(`0x${key.toString()}`));
    }
    this.#version = (await backend.get("cluster", versionKey))?.toString();
    const downgrade = await backend.get("cluster", downgradeKey);
    if (downgrade !== undefined) this.#downgrade = decodeDowngrade(downgrade.toString());
  }
}

export async function loadMembership(
  options: MembershipOptions & { readonly backend: Backend },
): Promise<MembershipStore> {
  const membership = new MembershipStore(options);
  await membership.load(options.backend);
  return membership;
}

function v2Path(id: bigint, ...below: readonly string[]): string {
  return ["/0/members", formatHexId(id), ...below].join("/");
}

function memberKey(id: bigint): Buffer {
  return Buffer.from(formatHexId(id));
}

function encodeDowngrade({ enabled, targetVersion }: Downgrade): string {
  return `{"target-version":${goJsonString(targetVersion)},"enabled":${enabled}}`;
}

function decodeDowngrade(text: string): Downgrade {
  const object = parseObject(text);
  return { enabled: parseBoolean(object.enabled), targetVersion: parseString(object["target-version"]) };
}
