// The console's paths below /console, for a member and for `etcdctl console`.

import { StatusCode, StatusError } from "../../wire/grpc/index.ts";
import {
  errorResponse,
  type HttpHandler,
  type HttpRequest,
  type HttpResponse,
  methodNotAllowed,
} from "../../wire/http/index.ts";
import type {
  ConsoleBackups,
  ConsoleCertificates,
  ConsoleFindings,
  ConsoleHost,
  ConsoleMembers,
  ConsoleWriters,
  ConsoleWritersRequest,
} from "../contract.ts";
import { type PageFiles, pageHeaders } from "./page-files.ts";
import { foreignRequest } from "./same-site.ts";

/** The caller: the page, on behalf of a user who may have logged in. */
export interface Visitor {
  /** The token of a login in the page. */
  readonly token: string | undefined;
  readonly request: HttpRequest;
}

/** Handlers for the page's queries. Absent ones are unsupported here; `host` says why. */
export interface ConsoleAnswers {
  host(visitor: Visitor): Promise<ConsoleHost>;
  members?(visitor: Visitor): Promise<ConsoleMembers>;
  doctor?(visitor: Visitor): Promise<ConsoleFindings>;
  certificates?(visitor: Visitor): Promise<ConsoleCertificates>;
  backups?(visitor: Visitor): Promise<ConsoleBackups>;
  writers?(visitor: Visitor, request: ConsoleWritersRequest): Promise<ConsoleWriters>;
  /** The API as JSON, answered by this member. @throws {StatusError} if it cannot be asked */
  member(id: bigint, visitor: Visitor): Promise<HttpHandler>;
}

interface ConsoleOptions {
  readonly files: PageFiles;
  readonly answers: ConsoleAnswers;
}

type Question = (visitor: Visitor, request: unknown) => Promise<unknown>;

export function consoleHandler({ files, answers }: ConsoleOptions): HttpHandler {
  return async (request) => {
    const { path } = request;
    if (path === "/console") return toThePage;
    const name = path.slice("/console/".length);
    if (!name.startsWith("api/")) return files.answer(name, request);
    const reason = foreignRequest(request);
    if (reason !== undefined) return refused(reason);
    try {
      return withoutMarkup(await responseOf(answers, name.slice("api/".length), request));
    } catch (error) {
      return withoutMarkup(errorResponse(statusOf(error)));
    }
  };
}

/** Relative, so that it also holds behind a reverse proxy that adds a prefix. */
const toThePage: HttpResponse = { status: 307, headers: { Location: "console/" }, body: "" };

export function refused(reason: string): HttpResponse {
  return withoutMarkup(errorResponse({ code: StatusCode.permissionDenied, message: `refused: ${reason}` }));
}

/** Whatever an answer contains, browsers show it as data. */
export function withoutMarkup(response: HttpResponse): HttpResponse {
  const always = { ...pageHeaders, "Cache-Control": "no-store" };
  return { ...response, headers: { ...response.headers, ...always } };
}

async function responseOf(answers: ConsoleAnswers, name: string, request: HttpRequest): Promise<HttpResponse> {
  const visitor = { token: request.headers.get("authorization"), request };
  const [, id, path] = /^member\/(\d{1,20})\/(.+)$/.exec(name) ?? [];
  if (id !== undefined) {
    const gateway = await answers.member(BigInt(id), visitor);
    return gateway({ ...request, path: `/v3/${path}` });
  }
  const questions: Readonly<Record<string, readonly [method: string, Question | undefined]>> = {
    host: ["GET", answers.host],
    members: ["GET", answers.members],
    certificates: ["GET", answers.certificates],
    backups: ["GET", answers.backups],
    doctor: ["POST", answers.doctor],
    writers: ["POST", answers.writers as Question | undefined],
  };
  if (!Object.hasOwn(questions, name)) throw new StatusError(StatusCode.notFound, "Not Found");
  const [method, question] = questions[name]!;
  if (request.method !== method) return methodNotAllowed(method);
  if (question === undefined) {
    const { unanswered } = await answers.host(visitor);
    const reason = unanswered[name as keyof typeof unanswered];
    throw new StatusError(StatusCode.unimplemented, reason ?? "unknown here");
  }
  const sent = method === "POST" ? await readJson(request) : undefined;
  const body = JSON.stringify(await question.call(answers, visitor, sent));
  return { status: 200, headers: { "Content-Type": "application/json" }, body };
}

/** Far above the largest request: a list of revisions. */
const questionBytesMax = 1024 * 1024;

/** @throws {StatusError} */
async function readJson({ body }: HttpRequest): Promise<unknown> {
  const pieces: Buffer[] = [];
  let bytes = 0;
  for await (const piece of body as AsyncIterable<Buffer>) {
    pieces.push(piece);
    bytes += piece.length;
    if (bytes > questionBytesMax) {
      const text = `the request has more than ${questionBytesMax} bytes`;
      throw new StatusError(StatusCode.resourceExhausted, text);
    }
  }
  try {
    return JSON.parse(Buffer.concat(pieces).toString() || "{}");
  } catch (error) {
    throw new StatusError(StatusCode.invalidArgument, (error as Error).message);
  }
}

/** RPC errors have a gRPC code; other errors do not. */
function statusOf(error: unknown): { readonly code: StatusCode; readonly message: string } {
  const { code, message } = error as { readonly code?: unknown; readonly message: string };
  const isCall = typeof code === "number";
  return { code: isCall ? (code as StatusCode) : StatusCode.unknown, message };
}
