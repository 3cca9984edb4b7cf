// writer.mjs <file> <endpoint>...: puts keys, eight at a time, until SIGTERM, and writes a line into the file for each
// acknowledged one: its time (milliseconds since 1970) and the key. A put that is not acknowledged is not repeated: the
// next key follows, at the next endpoint. gRPC is written out here, so that nothing of the tested code is used.
// WRITER_USER=<name>:<password> logs in, and WRITER_PAUSE_MS slows it down.
import { openSync, writeSync } from "node:fs";
import { connect } from "node:http2";
import { setTimeout as pause } from "node:timers/promises";

const atATime = 8;
const responseMsMax = 5_000;
const pauseMs = 20;
const headBytes = 5;

const [path, ...endpoints] = process.argv.slice(2);
const user = process.env.WRITER_USER;
const extraPauseMs = Number(process.env.WRITER_PAUSE_MS ?? 0);
const file = openSync(path, "a");
const sessions = new Map();
let isStopping = false;
process.on("SIGTERM", () => {
  isStopping = true;
});

function sessionTo(endpoint) {
  const open = sessions.get(endpoint);
  if (open !== undefined && !open.closed && !open.destroyed) return open;
  const session = connect(`http://${endpoint}`);
  session.on("error", () => session.destroy());
  sessions.set(endpoint, session);
  return session;
}

/** A message with these strings as its fields 1, 2, ..., each shorter than 128 bytes. */
function encode(strings) {
  const fields = strings.flatMap((text, at) => [Buffer.from([((at + 1) << 3) | 2, text.length]), Buffer.from(text)]);
  const message = Buffer.concat(fields);
  const head = Buffer.alloc(headBytes);
  head.writeUInt32BE(message.length, 1);
  return Buffer.concat([head, message]);
}

/** The response, or undefined if the call fails. */
function call(endpoint, { method, strings, token }) {
  return new Promise((resolve) => {
    const request = sessionTo(endpoint).request({
      ":method": "POST",
      ":path": `/etcdserverpb.${method}`,
      "content-type": "application/grpc",
      te: "trailers",
      ...(token !== undefined && { token }),
    });
    const chunks = [];
    let status;
    request.on("response", (headers) => {
      status ??= headers["grpc-status"];
    });
    request.on("trailers", (trailers) => {
      status ??= trailers["grpc-status"];
    });
    request.setTimeout(responseMsMax, () => request.close());
    request.on("error", () => {});
    request.on("data", (chunk) => chunks.push(chunk));
    request.on("close", () => resolve(status === "0" ? Buffer.concat(chunks).subarray(headBytes) : undefined));
    request.end(encode(strings));
  }).catch(() => undefined);
}

/** etcdserverpb.AuthenticateResponse: 1 header, 2 token, both shorter than 128 bytes. */
async function logIn(endpoint) {
  const response = await call(endpoint, { method: "Auth/Authenticate", strings: user.split(":") });
  return response?.subarray(response[1] + 4).toString();
}

async function write(writer) {
  let next = writer;
  let token;
  for (let count = 0; !isStopping; count++) {
    const key = `load/${process.pid}/${writer}/${count}`;
    const endpoint = endpoints[next % endpoints.length];
    if (user !== undefined) token ??= await logIn(endpoint);
    if (await call(endpoint, { method: "KV/Put", strings: [key, "v".repeat(100)], token })) {
      writeSync(file, `${Date.now()} ${key}\n`);
    } else {
      next += 1;
      token = undefined;
      await pause(pauseMs);
    }
    if (extraPauseMs > 0) await pause(extraPauseMs);
  }
}

await Promise.all(Array.from({ length: atATime }, (_, writer) => write(writer)));
for (const session of sessions.values()) session.destroy();
