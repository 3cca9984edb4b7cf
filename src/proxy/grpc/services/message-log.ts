import type { Logger } from "../../../platform/base/index.ts";
import { interceptStream, type ServiceMethod, streaming } from "../../../wire/grpc/index.ts";
import { writeMessage } from "../../../wire/json/index.ts";
import { type AnyCodec, type AnyMessage, type MethodDescriptor, ProtobufError } from "../../../wire/protobuf/index.ts";

/** Longer messages are truncated. */
const textCharsMax = 4_096;
/** The messages of these services contain passwords and tokens, so their content is not logged. */
const secretServices: ReadonlySet<string> = new Set(["etcdserverpb.Auth"]);

/** --experimental-enable-grpc-logging: requests and responses of clients as JSON. */
export class MessageLog {
  readonly #logger: Logger;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  /** Returns the functions that log the encoded messages of one method. */
  of(method: MethodDescriptor): MethodLog {
    const log = (message: string, codec: AnyCodec) => (bytes: Buffer) => {
      const content = secretServices.has(method.service) ? "not shown" : formatMessage(codec, bytes);
      this.#logger.info(message, { method: method.path, bytes: bytes.length, content });
    };
    return { request: log("client request", method.request), response: log("response to client", method.response) };
  }
}

export interface MethodLog {
  readonly request: (bytes: Buffer) => void;
  readonly response: (bytes: Buffer) => void;
}

function formatMessage(codec: AnyCodec, bytes: Buffer): string {
  let text = "";
  try {
    for (const piece of writeMessage(codec, bytes)) {
      text += piece;
      if (text.length > textCharsMax) return `${text.slice(0, textCharsMax)}...`;
    }
    return text;
  } catch (error) {
    if (error instanceof ProtobufError) return "invalid";
    throw error;
  }
}

/** Logs the messages of a bidirectional method whose handler sends encoded responses. */
export function withStreamLog(
  served: ServiceMethod,
  method: MethodDescriptor,
  log: MethodLog | undefined,
): ServiceMethod {
  if (log === undefined || served.kind !== "streaming") return served;
  return streaming(served.shape, (call) => {
    const sendEncoded = (pieces: readonly Buffer[]): boolean => {
      log.response(Buffer.concat(pieces));
      return call.sendEncoded(pieces);
    };
    const onMessage: typeof call.onMessage = (listener) =>
      call.onMessage((request) => {
        log.request(method.request.encode(request as AnyMessage));
        listener(request);
      });
    served.handle(
      interceptStream(call, { onMessage, sendEncoded, send: (message) => sendEncoded([message as Buffer]) }),
    );
  });
}
