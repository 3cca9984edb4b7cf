import { type Clock, escapeControls, statusNames } from "../../platform/base/index.ts";
import type { LogSink } from "../../platform/host/index.ts";
import type { Identity } from "../../store/auth/index.ts";
import {
  type BidiCall,
  type CallReport,
  interceptStream,
  LargeMessage,
  type RejectedCall,
  type ServerCall,
} from "../../wire/grpc/index.ts";
import { etcdserverpb, services } from "../../wire/protobuf/index.ts";
import { type AuditLine, extractSubject, type Subject, truncateName } from "./audit-line.ts";
import { findCommonName, findUser } from "./call-credentials.ts";
import { onWrite } from "./call-writes.ts";
import { ListSource } from "./long-lists.ts";
import { ResponseSource } from "./response-source.ts";

const { WatchResponse } = etcdserverpb;
const watchPath = services["etcdserverpb.Watch"].Watch.path;
const revokePath = services["etcdserverpb.Lease"].LeaseRevoke.path;
const { Campaign, Proclaim, Resign } = services["v3electionpb.Election"];
/**
 * Lines for these methods have an explicit `"wrote":false`; without the field, `etcdctl history` has to guess.
 */
const recipePaths: ReadonlySet<string> = new Set(
  [Campaign, Proclaim, Resign, ...Object.values(services["v3lockpb.Lock"])].map(({ path }) => path),
);

/** The output. It never blocks; lines beyond its buffer are dropped and counted. */
export type AuditOutput = Pick<LogSink, "write">;

interface AuditDeps {
  readonly output: AuditOutput;
  readonly clock: Clock;
  identify(call: Client): Identity;
  /** The member's current revision. */
  revision(): number;
}

/** State of a call whose line is not written yet. */
interface AuditRecord {
  readonly user: string | undefined;
  readonly subject: Subject;
  /** The member's revision when the call began. It is set only for a lease revocation. */
  readonly startRevision: number | undefined;
  /** The revision in the response. */
  revision?: number | undefined;
  /** The revisions that the call created. */
  readonly created: number[];
  /** The handler is still running, and may yet write. */
  isRunning: boolean;
  /** How the call ended, if it did so before its handler. */
  report?: CallReport;
}

type Serve<Response> = (request: unknown, call: ServerCall) => Response | Promise<Response>;
type Client = Pick<ServerCall, "metadata" | "peer">;

/** `--audit-log`: writes a line when a call ends, and when a watch begins. */
export class AuditLog {
  readonly #deps: AuditDeps;
  readonly #records = new WeakMap<ServerCall, AuditRecord>();

  constructor(deps: AuditDeps) {
    this.#deps = deps;
  }

  /**
   * Wraps the handler of a unary method, and remembers user, request and revision. A write is applied even if its
   * client stops waiting, so the line waits for the handler.
   */
  wrapUnary<Response>(path: string, serve: Serve<Response>): Serve<Response> {
    return (request, call) => {
      const note = this.#startRecord(path, request, call);
      onWrite(call, (revision) => void note.created.push(revision));
      const noteResponse = (response: Response): Response => {
        note.revision = revisionIn(response);
        return response;
      };
      const response = serve(request, call);
      if (!(response instanceof Promise)) return noteResponse(response);
      note.isRunning = true;
      return response.then(noteResponse).finally(() => {
        note.isRunning = false;
        if (note.report !== undefined) this.onCallEnd(note.report, call);
      });
    };
  }

  /** Wraps the handler of a method with one request and a stream of responses. None of them writes. */
  wrapServerStream<Response>(path: string, serve: Serve<Response>): Serve<Response> {
    return (request, call) => {
      this.#startRecord(path, request, call);
      return serve(request, call);
    };
  }

  /** Wraps a bidirectional call, to record its first request and to write a line for each new watch. */
  wrapStream(path: string, call: BidiCall<unknown, unknown>): BidiCall<unknown, unknown> {
    /** The watch request being handled. A response that is sent before the listener returns belongs to it. */
    let watchRequest: unknown;
    return interceptStream(call, {
      onMessage: (listener) =>
        call.onMessage((message) => {
          if (!this.#records.has(call)) this.#startRecord(path, path === watchPath ? {} : message, call);
          watchRequest = path === watchPath ? message : undefined;
          listener(message);
          watchRequest = undefined;
        }),
      sendEncoded: (pieces) => {
        if (watchRequest !== undefined) this.#logWatchCreation(call, watchRequest, Buffer.concat(pieces));
        return call.sendEncoded(pieces);
      },
    });
  }

  onCallEnd(report: CallReport, call: ServerCall): void {
    const { path, code, receivedMessages, durationMs } = report;
    const note = this.#records.get(call);
    if (note?.isRunning === true) {
      note.report = report;
      return;
    }
    this.#write(call, {
      user: note?.user ?? this.#userOf(call),
      method: path,
      ...note?.subject,
      outcome: statusNames[code] ?? String(code),
      ...(note && describeWrites(path, note)),
      requests: receivedMessages > 1 ? receivedMessages : undefined,
      ms: Math.round(durationMs * 10) / 10,
    });
  }

  onCallRejected(call: RejectedCall): void {
    this.#write(call, {
      user: this.#userOf(call),
      method: truncateName(call.path) ?? "",
      outcome: statusNames[call.code] ?? String(call.code),
    });
  }

  #startRecord(path: string, request: unknown, call: ServerCall): AuditRecord {
    const note: AuditRecord = {
      user: this.#userOf(call),
      subject: extractSubject(path, request),
      startRevision: path === revokePath ? this.#deps.revision() : undefined,
      created: [],
      isRunning: false,
    };
    this.#records.set(call, note);
    return note;
  }

  /** Returns undefined if the call has no user, or if its token is unknown. */
  #userOf(call: Client): string | undefined {
    return truncateName(findUser(() => this.#deps.identify(call)));
  }

  #logWatchCreation(call: ServerCall, request: unknown, response: Buffer): void {
    const { created, canceled, cancelReason, watchId, header } = WatchResponse.decode(response);
    if (!created) return;
    const [, code = "FailedPrecondition"] = / code = (\w+) /.exec(cancelReason) ?? [];
    this.#write(call, {
      user: this.#userOf(call),
      method: watchPath,
      ...extractSubject(watchPath, request),
      outcome: canceled ? code : "OK",
      revision: header?.revision,
      watch: canceled ? undefined : String(watchId),
    });
  }

  #write({ peer }: Client, { user, ...rest }: Omit<AuditLine, "time" | "remote" | "certificate">): void {
    const { output, clock } = this.#deps;
    const { remoteAddress: remote } = peer;
    const line: AuditLine = {
      time: new Date(clock.wallMs()).toISOString(),
      user,
      certificate: truncateName(findCommonName(peer)),
      host: truncateName(peer.proxy?.host),
      remote,
      ...rest,
    };
    const fields = { remote, revision: rest.revision };
    output.write(formatLine(line), { level: "info", caller: "api/audit", msg: "audit", fields });
  }
}

function formatLine(line: AuditLine): string {
  return escapeControls(JSON.stringify(line));
}

/** Returns undefined if the response has no revision, as is the case for the Cluster service. */
function revisionIn(response: unknown): number | undefined {
  if (response instanceof LargeMessage) {
    const { source } = response;
    const hasHeader = source instanceof ResponseSource || source instanceof ListSource;
    return hasHeader ? revisionIn(source.response) : undefined;
  }
  const { header } = (response ?? {}) as { readonly header?: { readonly revision?: number } };
  return header?.revision || undefined;
}

function describeWrites(path: string, note: AuditRecord): Pick<AuditLine, "revision" | "wrote" | "created"> {
  const revision = note.revision ?? note.created.at(-1);
  if (revision === undefined) return {};
  const others = note.created.filter((created) => created !== revision);
  const facts = { revision, created: others.length > 0 ? others : undefined };
  if (note.created.includes(revision)) return { ...facts, wrote: true };
  // The result of a revocation does not say whether it deleted keys, but it cannot have created a revision that existed
  // before.
  const isKnown = note.startRevision === undefined ? recipePaths.has(path) : revision <= note.startRevision;
  return { ...facts, wrote: isKnown ? false : undefined };
}
