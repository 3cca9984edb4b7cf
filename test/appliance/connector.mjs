// connector.mjs <port or socket path>: reads a key over one new connection after another. Prints "started" after the
// first response, and the distinct outcomes at SIGTERM.
import { request } from "node:http";

const [address] = process.argv.slice(2);
const target = address.startsWith("/") ? { socketPath: address } : { host: "127.0.0.1", port: Number(address) };
const outcomes = new Set();
let isStopping = false;
process.on("SIGTERM", () => {
  isStopping = true;
});

while (!isStopping) {
  const outcome = await new Promise((resolve) => {
    request({ ...target, method: "POST", path: "/v3/kv/range", agent: false, signal: AbortSignal.timeout(30_000) })
      .on("response", (response) => response.resume().on("close", () => resolve(response.statusCode)))
      .on("error", (error) => resolve(error.code))
      .end('{"key":"YQ=="}');
  });
  if (outcomes.size === 0) console.log("started");
  outcomes.add(outcome);
}
console.log([...outcomes].join(" "));
