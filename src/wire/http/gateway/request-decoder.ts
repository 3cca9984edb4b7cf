import type { Readable } from "node:stream";
import { type Clock, etcdError, Semaphore } from "../../../platform/base/index.ts";
import { readMessage } from "../../json/index.ts";
import type { AnyCodec } from "../../protobuf/index.ts";
import {
  bufferedJsonBytesMax,
  decodingLanes,
  decodingWaitingMax,
  jsonBytesPerMessageByte,
  pieceBytes,
} from "../limits.ts";
import { jsonValues } from "./json-values.ts";
import { runInSlices } from "./response-text.ts";

interface DecoderOptions {
  readonly clock: Clock;
  /** Largest request message, encoded. */
  readonly receiveBytesMax: number;
  /** @default `bufferedJsonBytesMax` */
  readonly bufferedBytesMax?: number;
}

/** Converts the JSON of requests to protobuf, and limits the memory that all requests together take for it. */
export class RequestDecoder {
  readonly #options: DecoderOptions;
  readonly #lanes = decodingLanes.map(({ aboveBytes, requestsMax }) => ({
    aboveBytes,
    semaphore: new Semaphore(requestsMax, decodingWaitingMax),
  }));
  #bufferedBytes = 0;

  constructor(options: DecoderOptions) {
    this.#options = options;
  }

  /**
   * The encoded messages of a body. Reads no further than needed, and holds nothing between two messages.
   * @throws {JsonError | StatusError | EtcdError}
   */
  async *messages(body: Readable, codec: AnyCodec): AsyncGenerator<Buffer, undefined> {
    const { clock, receiveBytesMax, bufferedBytesMax = bufferedJsonBytesMax } = this.#options;
    let heldBytes = 0;
    const hold = (bytes: number): void => {
      const counted = bytes > pieceBytes ? bytes : 0;
      const total = this.#bufferedBytes - heldBytes + counted;
      if (counted > heldBytes && total > Math.max(counted, bufferedBytesMax)) throw etcdError("RequestTooManyRequests");
      this.#bufferedBytes = total;
      heldBytes = counted;
    };
    const valueBytesMax = receiveBytesMax * jsonBytesPerMessageByte;
    try {
      for await (const value of jsonValues(body, { valueBytesMax, clock, hold })) {
        const message = await this.#encode(codec, value);
        hold(0);
        yield message;
      }
      return undefined;
    } finally {
      hold(0);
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
