import { type Clock, Semaphore } from "../../../platform/base/index.ts";
import { readMessage } from "../../json/index.ts";
import type { AnyCodec } from "../../protobuf/index.ts";
import { BodyMemory } from "../body-memory.ts";
import type { HttpRequest } from "../http-handler.ts";
import { decodingLanes, jsonBytesPerMessageByte } from "../limits.ts";
import { JsonValues } from "./json-values.ts";
import { runInSlices } from "./response-text.ts";

interface DecoderOptions {
  readonly clock: Clock;
  /** Largest request message, encoded. */
  readonly receiveBytesMax: number;
}

/** The encoded messages of a body. It reads no further than needed, and holds nothing between two messages. */
export interface RequestMessages {
  /**
   * @returns undefined after the last message
   * @throws {JsonError | StatusError | EtcdError}
   */
  next(): Promise<Buffer | undefined>;
}

/** Converts the JSON of requests to protobuf, a few at a time. */
export class RequestDecoder {
  readonly #options: DecoderOptions;
  readonly #lanes = decodingLanes.map(({ aboveBytes, requestsMax }) => ({
    aboveBytes,
    semaphore: new Semaphore(requestsMax),
  }));

  constructor(options: DecoderOptions) {
    this.#options = options;
  }

  messages(request: Pick<HttpRequest, "body" | "memory" | "headers">, codec: AnyCodec): RequestMessages {
    const { clock, receiveBytesMax } = this.#options;
    const valueBytesMax = receiveBytesMax * jsonBytesPerMessageByte;
    const memory = new BodyMemory(request, valueBytesMax);
    const values = new JsonValues(request.body, { valueBytesMax, clock, memory });
    return {
      next: async () => {
        try {
          const value = await values.next();
          return value && (await this.#encode(codec, value));
        } finally {
          memory.release();
        }
      },
    };
  }

  #encode(codec: AnyCodec, value: Buffer): Promise<Buffer> {
    const { clock, receiveBytesMax } = this.#options;
    // An item of a list takes at least two bytes of the message.
    const itemsMax = Math.floor(receiveBytesMax / 2);
    const encode = async () => codec.encode(await runInSlices(readMessage(codec, value, { itemsMax }), clock));
    const lane = this.#lanes.find(({ aboveBytes }) => value.length > aboveBytes);
    return lane === undefined ? encode() : lane.semaphore.run(encode);
  }
}
