import { errorMessage } from "../../../platform/base/index.ts";
import {
  type HttpHandler,
  type HttpRequest,
  type HttpResponse,
  methodNotAllowed,
  textResponse,
} from "../../../wire/http/index.ts";
import { etcdserverpb } from "../../../wire/protobuf/index.ts";

const { AlarmType } = etcdserverpb;

/** What the health endpoints need from the member. A check resolves if all is well and rejects with the problem. */
export interface HealthSource {
  activeAlarms(): readonly etcdserverpb.AlarmMember[];
  hasLeader(): boolean;
  isLearner(): boolean;
  /** Why writes cannot be persisted at the moment; undefined if they can. */
  diskFault(): string | undefined;
  /** Why the member is too slow to be the leader; undefined if it is not. */
  slowness(): string | undefined;
  /** Reads like a client: `serializable` from this member alone, otherwise linearizable. */
  checkRead(options: { readonly serializable: boolean }): Promise<void>;
  /** Counts responses for metrics. */
  healthAnswered(healthy: boolean): void;
  checked(type: "livez" | "readyz", name: string, healthy: boolean): void;
}

/** Why a member is unhealthy, in etcd's words; "" for a healthy one. */
type Reason = string;

/**
 * Handles `/health`, which checks the alarms, the disk, the leader and a read, in this order. `?exclude=NOSPACE` and
 * `?serializable=true` work as in etcd.
 */
export function healthHandler(source: HealthSource): HttpHandler {
  return async (request) => {
    if (request.method !== "GET") return methodNotAllowed("GET");
    const serializable = request.query.get("serializable") === "true";
    const excluded = new Set(request.query.getAll("exclude"));
    const reason = await findReason(source, { excluded, serializable });
    source.healthAnswered(reason === "");
    const body = JSON.stringify({ health: reason === "" ? "true" : "false", reason });
    if (reason === "") {
      return { status: 200, headers: { "Content-Type": "text/plain; charset=utf-8" }, body };
    }
    return textResponse(503, `${body}\n`);
  };
}

async function findReason(
  source: HealthSource,
  { excluded, serializable }: { excluded: ReadonlySet<string>; serializable: boolean },
): Promise<Reason> {
  for (const { alarm } of source.activeAlarms()) {
    const name = nameOfAlarm(alarm);
    if (!excluded.has(name)) return `ALARM ${name}`;
  }
  const fault = source.diskFault();
  if (fault !== undefined) return `DISK ${fault}`;
  if (!serializable && !source.hasLeader()) return "RAFT NO LEADER";
  try {
    await source.checkRead({ serializable });
    return "";
  } catch (error) {
    return `RANGE ERROR:${errorMessage(error)}`;
  }
}

export function nameOfAlarm(alarm: number): string {
  if (alarm === AlarmType.NOSPACE) return "NOSPACE";
  return alarm === AlarmType.CORRUPT ? "CORRUPT" : "UNKNOWN";
}

type Check = (source: HealthSource) => Promise<void>;

const serializableRead: Check = (source) => source.checkRead({ serializable: true });

/** A failed check that is worth reporting, but does not make the member unhealthy. */
class Degraded extends Error {
  override readonly name = "Degraded";
}

/**
 * A disk that refuses writes makes a member not ready, but it stays alive, as a restart would not help. Nor would it
 * help with a slow disk: the check then reports, with status 200, that the member avoids leadership.
 */
const checks = {
  livez: {
    fit_to_lead: async (source) => {
      const slowness = source.slowness();
      if (slowness !== undefined) throw new Degraded(slowness);
    },
    serializable_read: serializableRead,
  },
  readyz: {
    data_corruption: async (source) => {
      if (source.activeAlarms().some(({ alarm }) => alarm === AlarmType.CORRUPT)) {
        throw new Error("alarm activated: CORRUPT");
      }
    },
    disk_writable: async (source) => {
      const fault = source.diskFault();
      if (fault !== undefined) throw new Error(fault);
    },
    serializable_read: serializableRead,
    linearizable_read: (source) => source.checkRead({ serializable: false }),
    non_learner: async (source) => {
      if (source.isLearner()) throw new Error("not supported for learner");
    },
  },
} satisfies Record<"livez" | "readyz", Record<string, Check>>;

/**
 * `/livez` and `/readyz`, all checks or one (`/readyz/linearizable_read`), with `?exclude=<check>` and `?verbose`.
 */
export function checksHandler(type: "livez" | "readyz", source: HealthSource): HttpHandler {
  const all: Readonly<Record<string, Check>> = checks[type];
  return async (request) => {
    const requested = request.path.slice(`/${type}`.length).replace(/^\//, "");
    if (requested !== "" && !Object.hasOwn(all, requested)) return textResponse(404, "404 page not found\n");
    const excluded = new Set(request.query.getAll("exclude"));
    const names = requested === "" ? Object.keys(all).filter((name) => !excluded.has(name)) : [requested];
    return runChecks(request, { type, names, source });
  };
}

async function runChecks(
  request: HttpRequest,
  { type, names, source }: { type: "livez" | "readyz"; names: readonly string[]; source: HealthSource },
): Promise<HttpResponse> {
  const all: Readonly<Record<string, Check>> = checks[type];
  let lines = "";
  let healthy = true;
  for (const name of names) {
    const failure = await all[name]!(source).then(
      () => undefined,
      (error: unknown) => error,
    );
    source.checked(type, name, failure === undefined);
    lines += formatCheckLine(name, failure);
    healthy &&= failure === undefined || failure instanceof Degraded;
  }
  if (!healthy) return textResponse(503, lines);
  return textResponse(200, request.query.has("verbose") ? `${lines}ok\n` : "ok\n");
}

function formatCheckLine(name: string, failure: unknown): string {
  if (failure === undefined) return `[+]${name} ok\n`;
  if (failure instanceof Degraded) return `[!]${name} degraded: ${failure.message}\n`;
  return `[-]${name} failed: ${errorMessage(failure)}\n`;
}
