import { Holding } from "../../../platform/base/index.ts";
import { Http2Body, Http2ResponseWriter, type HttpResponse, parseTarget } from "../../../wire/http/index.ts";
import {
  ErrorCode,
  type HeaderPair,
  type Http2Stream,
  type OnInternalError,
  type RequestHandler,
  type RequestHead,
} from "../../../wire/http2/index.ts";
import { httpLimits } from "../limits.ts";
import { type PlainProxy, tooManyRequests } from "./plain-proxy.ts";

interface Http2ProxyDeps {
  readonly onInternalError: OnInternalError;
  borrowDescriptor(): (() => void) | undefined;
}

/** Handles HTTP/2 requests that are not gRPC. Members get them over HTTP/1.1, which all of them serve. */
export function http2Proxy(proxy: PlainProxy, deps: Http2ProxyDeps): RequestHandler["onRequest"] {
  return (stream, head, isLast) => {
    const body = new Http2Body(stream, isLast);
    const outlet = new Http2ResponseWriter(stream);
    // Each stream needs its own connection to a member, and thus a file descriptor.
    const release = deps.borrowDescriptor();
    if (release === undefined) sendOwn(outlet, tooManyRequests);
    else {
      stream.onClosed(release);
      serve({ proxy, stream, head, isLast, body, outlet }).catch((error: unknown) => {
        deps.onInternalError(error);
        stream.reset(ErrorCode.internalError);
      });
    }
    return {
      onData: (bytes, start, end, isLastData) => body.accept(bytes.subarray(start, end), { isLast: isLastData }),
      onTrailers: () => body.accept(undefined, { isLast: true }),
      onReset() {
        outlet.lose();
        body.destroy();
      },
      onDrain: () => outlet.drained(),
    };
  };
}

interface Exchange {
  readonly proxy: PlainProxy;
  readonly stream: Http2Stream;
  readonly head: RequestHead;
  readonly isLast: boolean;
  readonly body: Http2Body;
  readonly outlet: Http2ResponseWriter;
}

async function serve({ proxy, stream, head, isLast, body, outlet }: Exchange): Promise<void> {
  const result = await proxy.reply({
    method: head.method,
    target: parseTarget(head.path),
    fields: head.fields.map(({ name, value }) => [name, value] as const),
    host: head.authority,
    isTls: stream.peer.isEncrypted,
    address: stream.peer.remoteAddress.replace(/:\d+$/, ""),
    body,
    bodyBytes: isLast ? 0 : head.contentLength,
    memory: stream.memory,
    session: { member: undefined, revision: 0 },
    onGone: (listener) => outlet.onGone(listener),
  });
  body.resume();
  if (result.kind === "own") {
    sendOwn(outlet, result.reply);
    return;
  }
  const { response } = result;
  const fields = [...result.fields].flatMap(([name, values]) => values.map((value): HeaderPair => [name, value]));
  outlet.begin(response.statusCode ?? 502, fields);
  const holding = new Holding(stream.memory);
  try {
    for await (const piece of response) {
      if (outlet.isLost) return;
      const written = outlet.write(piece as Buffer);
      holding.set(stream.isDrainWanted ? httpLimits.pausedSourceBytes : 0);
      await written;
      holding.set(0);
    }
    outlet.finish();
  } catch (error) {
    if (error !== response.errored && !outlet.isLost) throw error;
    // The member's response was truncated, and must not look complete.
    stream.reset(ErrorCode.internalError);
  }
}

function sendOwn(outlet: Http2ResponseWriter, { status, headers, body }: HttpResponse): void {
  const fields = Object.entries(headers).map(([name, value]): HeaderPair => [name.toLowerCase(), value]);
  outlet.begin(status, fields);
  void outlet.write(Buffer.from(typeof body === "string" || Buffer.isBuffer(body) ? body : ""));
  outlet.finish();
}
