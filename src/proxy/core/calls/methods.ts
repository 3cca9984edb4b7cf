// What happens to each RPC when its member stalls.
import { type ConnectionUse, chooseStallAction, effectOf, type MethodEffect } from "../../../client/policy/index.ts";
import { type MethodDescriptor, services } from "../../../wire/protobuf/index.ts";
import type { MethodNeeds } from "../members/member-pool.ts";

export interface ProxiedMethod extends MethodEffect, MethodNeeds {
  readonly use: Pick<ConnectionUse, "kind" | "onStall" | "isCandidate">;
  readonly needsLeader: boolean;
  /** Whether its responses begin with a header that has the member's revision. */
  readonly hasRevision: boolean;
}

const KV = services["etcdserverpb.KV"];
const Maintenance = services["etcdserverpb.Maintenance"];
const Election = services["v3electionpb.Election"];

const reading: readonly string[] = [KV.Range.path, KV.RangeStream.path, KV.Txn.path];
const candidates: readonly string[] = [Election.Campaign.path, services["v3lockpb.Lock"].Lock.path];
/** These wait for other clients, so their silence is normal. */
const waiting = [...candidates, Election.Observe.path, services["grpc.health.v1.Health"].Watch.path];

function chooseUse(path: string, kind: MethodEffect["kind"]): ProxiedMethod["use"] {
  if (kind === "watch") return { kind: "stream", onStall: "move" };
  if (waiting.includes(path)) return { kind: "stream", onStall: "fail", isCandidate: candidates.includes(path) };
  const isMaintenance = path !== Maintenance.Status.path && chooseStallAction(path, { failsOnStall: true }) === "wait";
  if (isMaintenance) return { kind: "call", onStall: "wait" };
  return { kind: "call", onStall: kind === "read" || kind === "renewals" ? "move" : "fail" };
}

function classify(path: string): ProxiedMethod {
  const effect = effectOf(path);
  return {
    ...effect,
    use: chooseUse(path, effect.kind),
    needsLeader: path === Maintenance.MoveLeader.path,
    hasRevision: /^\/(etcdserverpb\.(KV|Watch|Lease)|v3lockpb\.Lock|v3electionpb\.Election)\//.test(path),
    catchUp: reading.includes(path) ? "always" : effect.kind === "watch" ? "if healthy" : undefined,
  };
}

const allMethods = Object.values(services).flatMap((service) => Object.values<MethodDescriptor>(service));
/** Methods are matched by their exact path, because every server interprets that spelling the same way. */
const known = new Map(allMethods.map(({ path }) => [path, classify(path)]));
const write = classify("");

export function methodAt(path: string): ProxiedMethod {
  return known.get(path) ?? write;
}

const singleRequestPaths: ReadonlySet<string> = new Set(
  allMethods.filter(({ requestStream }) => !requestStream).map(({ path }) => path),
);

/** False for methods with a stream of requests, and for unknown ones. */
export function takesSingleRequest(path: string): boolean {
  return singleRequestPaths.has(path);
}
