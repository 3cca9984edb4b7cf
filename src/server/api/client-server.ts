import type { Duplex } from "node:stream";
import type { Clock, EtcdError, Logger, MemoryBudget, Turns } from "../../platform/base/index.ts";
import type { Metrics } from "../../platform/host/index.ts";
import {
  type CallHooks,
  type CallReport,
  createGrpcServer,
  type GrpcServer,
  LocalCalls,
  type ServerCall,
  type ServiceMethod,
} from "../../wire/grpc/index.ts";
import { type HttpEndpoints, type HttpHandler, http1Server, http2Handler, jsonGateway } from "../../wire/http/index.ts";
import type { KeepaliveOptions, OnInternalError } from "../../wire/http2/index.ts";
import { methods } from "../../wire/protobuf/index.ts";
import type { Member } from "../core/index.ts";
import { AuditLog, type AuditOutput } from "./audit-log.ts";
import { authService } from "./auth.ts";
import { findUser, identify } from "./call-credentials.ts";
import { callMetrics } from "./call-metrics.ts";
import { clusterService } from "./cluster.ts";
import { findErrorCode } from "./error-code.ts";
import { Gate } from "./gate.ts";
import { guardMethods } from "./guard-methods.ts";
import { healthService } from "./health.ts";
import { kvService } from "./kv.ts";
import { leaseService } from "./lease.ts";
import { concurrencyServices } from "./lock-service.ts";
import { LongLists } from "./long-lists.ts";
import { maintenanceService } from "./maintenance.ts";
import { type SlowCallLog, slowCallLog } from "./slow-calls.ts";
import { snapshotMethod } from "./snapshot.ts";
import type { UserLimits } from "./user-limits/user-limits.ts";
import { watchService } from "./watch.ts";

interface ClientServerOptions {
  readonly member: Member;
  readonly clock: Clock;
  readonly budget: MemoryBudget;
  readonly turns: Turns;
  readonly logger: Logger;
  readonly metrics: Metrics;
  readonly onInternalError: OnInternalError;
  readonly version: string;
  /** Returns the plain HTTP endpoints, which may include the JSON gateway. */
  readonly http: (gateway: HttpHandler) => HttpEndpoints;
  /** Largest request message on the wire. */
  readonly receiveBytesMax: number;
  readonly concurrentStreamsMax: number;
  readonly keepalive: Partial<KeepaliveOptions>;
  /** Unary calls that take longer than this are logged. */
  readonly warnUnaryMs: number;
  /** The per-user limits, or undefined if there is no limits file. */
  readonly limits: UserLimits | undefined;
  /** `--grpc-gateway-cert-auth` */
  readonly grpcGatewayCertAuth: boolean;
  /** The output of the audit log, or undefined if the audit log is disabled. */
  readonly audit: AuditOutput | undefined;
  /** Is notified of every call that ends. It is undefined if tracing is disabled. */
  readonly traces: Required<Pick<CallHooks, "onCallEnd">> | undefined;
}

/** Serves clients on sockets that the caller accepts. */
interface ClientServer {
  accept(socket: Duplex): void;
  /** Lets running calls finish for a while, then ends the rest. */
  stop(graceMs: number): Promise<void>;
}

export function createClientServer(options: ClientServerOptions): ClientServer {
  const { clock, budget, turns, logger, member, receiveBytesMax, onInternalError } = options;
  member.leadership.observeLoad(() => budget.isShort || turns.isOverloaded);
  const slow = createSlowCallLog(options);
  const gate = new Gate({ member, metrics: options.metrics.etcd });
  const revision = (): number => member.header().revision;
  const audit =
    options.audit &&
    new AuditLog({ output: options.audit, clock, identify: (call) => identify(member, call), revision });
  const methods = guardMethods(allMethods(options, slow), gate, audit);
  const hooks = createHooks(options, { slow, audit });
  const calls = {
    clock,
    logger,
    onInternalError,
    maxReceiveBytes: receiveBytesMax,
    hooks,
    findErrorCode: (error: EtcdError) => findErrorCode(error, member.status.clusterVersion),
  };
  const endpoints = options.http(
    jsonGateway({
      clock: turns.clock,
      receiveBytesMax,
      calls: new LocalCalls(methods, calls),
      isAuthEnabled: () => member.users.isAuthEnabled,
      acceptsCertificateUsers: options.grpcGatewayCertAuth,
    }),
  );
  const http1 = http1Server(endpoints, logger, { onInternalError, turns });
  const server = createGrpcServer({
    ...calls,
    budget,
    turns,
    http1,
    onPlainRequest: http2Handler(endpoints, logger, { onInternalError, turns }),
    maxConcurrentStreams: options.concurrentStreamsMax,
    keepalive: options.keepalive,
  });
  server.addService(methods);
  return {
    accept: (socket) => server.accept(socket),
    async stop(graceMs) {
      http1.closeIdleConnections();
      await stopWithin(server, { clock, graceMs });
      http1.closeAllConnections();
    },
  };
}

function createSlowCallLog({ clock, logger, member, metrics, warnUnaryMs }: ClientServerOptions): SlowCallLog {
  return slowCallLog({
    clock,
    logger,
    methods,
    stages: metrics.stages,
    warnMs: warnUnaryMs,
    findUser: (call) => findUser(() => identify(member, call)),
  });
}

function createHooks(
  { metrics, traces }: ClientServerOptions,
  { slow, audit }: { readonly slow: SlowCallLog; readonly audit: AuditLog | undefined },
): CallHooks {
  const counted = callMetrics(metrics, methods);
  const onCallEnd = (report: CallReport, call: ServerCall): void => {
    counted.onCallEnd(report, call);
    slow.onCallEnd(report, call);
  };
  if (audit === undefined && traces === undefined) return { ...counted, onCallEnd };
  return {
    ...counted,
    onCallRejected: (call) => audit?.onCallRejected(call),
    onCallEnd(report, call) {
      onCallEnd(report, call);
      audit?.onCallEnd(report, call);
      traces?.onCallEnd(report, call);
    },
  };
}

function allMethods(
  { member, version, turns: { clock }, logger, metrics, limits }: ClientServerOptions,
  slow: SlowCallLog,
): readonly ServiceMethod[] {
  const lists = new LongLists(clock);
  const methods: readonly ServiceMethod[] = [
    ...kvService(member, { slow }),
    ...watchService(member, { clock, metrics: metrics.etcd, limits }),
    ...leaseService(member, lists),
    ...clusterService(member),
    ...maintenanceService(member, version),
    snapshotMethod({ member, clock, logger }),
    ...authService(member, lists),
    ...concurrencyServices(member, clock),
    ...healthService(),
  ];
  return limits === undefined ? methods : methods.map((method) => limits.over(method));
}

/** Watches never end by themselves: calls that still run after the grace period are ended. */
async function stopWithin(
  server: GrpcServer,
  { clock, graceMs }: { readonly clock: Clock; readonly graceMs: number },
): Promise<void> {
  const graceful = server.gracefulStop();
  const cut = clock.after(graceMs, () => void server.stop());
  await graceful;
  cut.cancel();
}
