// What happens to each RPC when its member stalls.
import { type ConnectionUse, chooseStallAction, effectOf, type MethodEffect } from "../../../client/policy/index.ts";
import { type MethodDescriptor, services } from "../../../wire/protobuf/index.ts";

export interface ProxiedMethod extends MethodEffect {
  readonly use: Pick<ConnectionUse, "kind" | "onStall" | "isCandidate">;
  readonly needsLeader: boolean;
}

const Maintenance = services["etcdserverpb.Maintenance"];
const Election = services["v3electionpb.Election"];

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
  return { ...effect, use: chooseUse(path, effect.kind), needsLeader: path === Maintenance.MoveLeader.path };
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
