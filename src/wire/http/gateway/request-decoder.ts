import { type Clock, Semaphore } from "../../../platform/base/index.ts";
import { readMessage } from "../../json/index.ts";
import type { AnyCodec } from "../../protobuf/index.ts";
import { BodyMemory } from "../body-memory.ts";
import type { HttpRequest } from "../http-handler.ts";
import { decodingLanes, jsonBytesPerMessageByte } from "../limits.ts";
import { jsonValues } from "./json-values.ts";
import { runInSlices } from "./response-text.ts";

interface DecoderOptions {
  readonly clock: Clock;
  /** Largest request message, encoded. */
  readonly receiveBytesMax: number;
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

  /**
   * The encoded messages of a body. Reads no further than needed, and holds nothing between two messages.
   * @throws {JsonError | StatusError | EtcdError}
   */
  async *messages(
    request: Pick<HttpRequest, "body" | "memory" | "headers">,
    codec: AnyCodec,
  ): AsyncGenerator<Buffer, undefined> {
    const { clock, receiveBytesMax } = this.#options;
    const valueBytesMax = receiveBytesMax * jsonBytesPerMessageByte;
    const memory = new BodyMemory(request, valueBytesMax);
    try {
      for await (const value of jsonValues(request.body, { valueBytesMax, clock, memory })) {
        const message = await this.#encode(codec, value);
        memory.release();
        yield message;
      }
      return undefined;
    } finally {
      memory.release();
    }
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
