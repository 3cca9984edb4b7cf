// A minimal HTTP/2 client for load generation, which does as little work per request as possible, so that the server is
// measured. It supports just enough of the protocol: flow control in both directions, and SETTINGS and PING
// acknowledgements.
import { connect, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";

const frame = { data: 0, headers: 1, rst: 3, settings: 4, ping: 6, goaway: 7, windowUpdate: 8 };
const flag = { ack: 1, endStream: 1, endHeaders: 4 };
const initialWindowSetting = 4;
const windowMax = 0x7fff_ffff;
/** Maximum frame size that every server accepts. */
const framePayloadMax = 16_384;

function frameHeader(length: number, type: number, flags: number, stream: number): Buffer {
  const header = Buffer.alloc(9);
  header.writeUIntBE(length, 0, 3);
  header[3] = type;
  header[4] = flags;
  header.writeUInt32BE(stream, 5);
  return header;
}

function uint32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32BE(value);
  return bytes;
}

function literal(text: string): Buffer {
  return Buffer.concat([Buffer.from([text.length]), Buffer.from(text)]);
}

/** The first request's headers fill the dynamic table; in all later requests they take a byte each. */
function headerBlocks({ path, token }: H2ClientOptions): { first: Buffer; later: Buffer } {
  const post = 0x83;
  const http = 0x86;
  const fields = [
    [Buffer.from([0x44]), literal(path)],
    [Buffer.from([0x41]), literal("localhost")],
    [Buffer.from([0x5f]), literal("application/grpc")],
    [Buffer.from([0x40]), literal("te"), literal("trailers")],
    ...(token === undefined ? [] : [[Buffer.from([0x40]), literal("token"), literal(token)]]),
  ];
  const first = Buffer.concat([Buffer.from([post, http]), ...fields.flat()]);
  /** The field that came last has the first place of the dynamic table. */
  const places = fields.map((_, place) => 0xbe + fields.length - 1 - place);
  return { first, later: Buffer.from([post, http, ...places]) };
}

export interface H2ClientOptions {
  readonly path: string;
  /** The caller's auth token. */
  readonly token?: string | undefined;
  /** The server's certificate is not checked. @default false */
  readonly isTls?: boolean;
}

export interface Exchange {
  /** A message arrived before the stream ended, and the stream was not reset. */
  readonly answered: boolean;
}

interface Open {
  bytes: number;
  readonly done: (exchange: Exchange) => void;
}

/** A message that takes several frames, or waits for a window. */
interface Upload {
  /** What is left to send. */
  readonly pieces: Buffer[];
  /** Of its last frame. */
  readonly flags: number;
  /** What the server has added to the stream's window, less what was sent. */
  credit: number;
}

/** One connection, with all requests to one path. */
export class H2Client {
  readonly #socket: Socket;
  readonly #blocks: { first: Buffer; later: Buffer };
  readonly #open = new Map<number, Open>();
  #nextStream = 1;
  #rest: Buffer = Buffer.alloc(0);
  #sendWindow = 65_535;
  #consumed = 0;
  /** The window with which each stream begins. */
  #streamWindow = 65_535;
  readonly #uploads = new Map<number, Upload>();
  #out: Buffer[] = [];
  #flushDue = false;
  onStreamData: ((stream: number, bytes: Buffer) => void) | undefined;

  private constructor(socket: Socket, options: H2ClientOptions) {
    this.#socket = socket;
    this.#blocks = headerBlocks(options);
    socket.setNoDelay(true);
    socket.on("data", (chunk: Buffer) => this.#receive(chunk));
    socket.on("error", () => this.#fail());
    socket.on("close", () => this.#fail());
    const settings = Buffer.concat([Buffer.from([0, initialWindowSetting]), uint32(windowMax)]);
    this.#send(Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"));
    this.#send(frameHeader(settings.length, frame.settings, 0, 0), settings);
    this.#send(frameHeader(4, frame.windowUpdate, 0, 0), uint32(windowMax - 65_535));
  }

  static open(port: number, options: H2ClientOptions): Promise<H2Client> {
    return new Promise((resolve, reject) => {
      const address = { host: "127.0.0.1", port };
      const onConnect = (): void => resolve(new H2Client(socket, options));
      const socket: Socket = options.isTls
        ? connectTls({ ...address, ALPNProtocols: ["h2"], rejectUnauthorized: false }, onConnect)
        : connect(address, onConnect);
      socket.once("error", reject);
    });
  }

  /** Starts a request; `message` is the encoded request without gRPC's prefix. @returns the stream's number */
  request(message: Buffer, done: (exchange: Exchange) => void, endStream = true): number {
    const stream = this.#nextStream;
    this.#nextStream += 2;
    this.#open.set(stream, { bytes: 0, done });
    const block = stream === 1 ? this.#blocks.first : this.#blocks.later;
    this.#send(frameHeader(block.length, frame.headers, flag.endHeaders, stream), block);
    this.#sendMessage(stream, message, endStream);
    return stream;
  }

  close(): void {
    this.#socket.destroy();
  }

  #sendMessage(stream: number, message: Buffer, endStream: boolean): void {
    const length = message.length + 5;
    const prefix = Buffer.alloc(5);
    prefix.writeUInt32BE(message.length, 1);
    const flags = endStream ? flag.endStream : 0;
    if (length <= Math.min(framePayloadMax, this.#sendWindow, this.#streamWindow)) {
      this.#sendWindow -= length;
      this.#send(frameHeader(length, frame.data, flags, stream), prefix, message);
      return;
    }
    this.#uploads.set(stream, { pieces: [prefix, message], flags, credit: 0 });
    this.#upload();
  }

  /** Sends as much of the waiting messages as the windows allow. */
  #upload(): void {
    for (const [stream, upload] of this.#uploads) {
      const { pieces } = upload;
      while (pieces.length > 0) {
        const room = Math.min(framePayloadMax, this.#sendWindow, this.#streamWindow + upload.credit);
        if (room <= 0) break;
        const payload: Buffer[] = [];
        let length = 0;
        while (length < room && pieces.length > 0) {
          const part = pieces[0]!.subarray(0, room - length);
          if (part.length === pieces[0]!.length) pieces.shift();
          else pieces[0] = pieces[0]!.subarray(part.length);
          payload.push(part);
          length += part.length;
        }
        this.#sendWindow -= length;
        upload.credit -= length;
        this.#send(frameHeader(length, frame.data, pieces.length === 0 ? upload.flags : 0, stream), ...payload);
      }
      if (pieces.length === 0) this.#uploads.delete(stream);
      if (this.#sendWindow === 0) return;
    }
  }

  #send(...pieces: Buffer[]): void {
    this.#out.push(...pieces);
    if (this.#flushDue) return;
    this.#flushDue = true;
    setImmediate(() => {
      this.#flushDue = false;
      const out = Buffer.concat(this.#out);
      this.#out = [];
      this.#socket.write(out);
    });
  }

  #receive(chunk: Buffer): void {
    const bytes = this.#rest.length === 0 ? chunk : Buffer.concat([this.#rest, chunk]);
    let at = 0;
    while (bytes.length - at >= 9) {
      const length = bytes.readUIntBE(at, 3);
      if (bytes.length - at - 9 < length) break;
      const body = bytes.subarray(at + 9, at + 9 + length);
      this.#frame(bytes[at + 3]!, bytes[at + 4]!, bytes.readUInt32BE(at + 5) & windowMax, body);
      at += 9 + length;
    }
    this.#rest = bytes.subarray(at);
  }

  #frame(type: number, flags: number, stream: number, body: Buffer): void {
    if (type === frame.data) this.#data(stream, body);
    if (type === frame.rst) this.#end(stream, false);
    if (type === frame.settings && (flags & flag.ack) === 0) this.#applySettings(body);
    if (type === frame.ping && (flags & flag.ack) === 0) {
      this.#send(frameHeader(8, frame.ping, flag.ack, 0), Buffer.from(body));
    }
    if (type === frame.windowUpdate) this.#grow(stream, body.readUInt32BE(0));
    if ((type === frame.data || type === frame.headers) && (flags & flag.endStream) !== 0) {
      this.#end(stream, true);
    }
  }

  #data(stream: number, body: Buffer): void {
    const open = this.#open.get(stream);
    if (open !== undefined) open.bytes += body.length;
    this.onStreamData?.(stream, body);
    this.#consumed += body.length;
    if (this.#consumed < windowMax / 2) return;
    this.#send(frameHeader(4, frame.windowUpdate, 0, 0), uint32(this.#consumed));
    this.#consumed = 0;
  }

  #applySettings(body: Buffer): void {
    for (let at = 0; at < body.length; at += 6) {
      if (body.readUInt16BE(at) === initialWindowSetting) this.#streamWindow = body.readUInt32BE(at + 2);
    }
    this.#send(frameHeader(0, frame.settings, flag.ack, 0));
    this.#upload();
  }

  #grow(stream: number, by: number): void {
    const upload = this.#uploads.get(stream);
    if (stream === 0) this.#sendWindow += by;
    else if (upload !== undefined) upload.credit += by;
    this.#upload();
  }

  #end(stream: number, whole: boolean): void {
    const open = this.#open.get(stream);
    if (open === undefined) return;
    this.#open.delete(stream);
    this.#uploads.delete(stream);
    open.done({ answered: whole && open.bytes >= 5 });
  }

  #fail(): void {
    for (const stream of [...this.#open.keys()]) this.#end(stream, false);
  }
}
