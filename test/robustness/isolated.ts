// Runs upstream's suite in a new network namespace. The suite asks each member for its Go failpoints, and skips the
// test without a response. Given an empty list, it picks among the faults that it causes from outside.
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { createServer as createTcpServer } from "node:net";

const failpointPorts = [12381, 22381, 32381];
const peerPorts = [20001, 20006, 20011];
const fallbackAddress = "127.0.0.2";

/**
 * The suite has a proxy in front of each peer port. It reports every refused connection to a channel of 16 entries that
 * nobody reads, and then blocks forever, so a killed member would get no connections after its restart. Therefore
 * `localhost` gets a second address, which accepts and closes the connections that a member refuses.
 */
async function keepPeerProxiesAlive(): Promise<void> {
  writeFileSync("hosts", `127.0.0.1 localhost\n${fallbackAddress} localhost\n`);
  // The mount exists only in the suite's namespace.
  execFileSync("mount", ["--bind", "hosts", "/etc/hosts"]);
  for (const port of peerPorts) {
    const server = createTcpServer((socket) =>
      socket
        .on("error", () => undefined)
        .resume()
        .end(),
    );
    await once(server.listen(port, fallbackAddress), "listening");
  }
}

execFileSync("ip", ["link", "set", "lo", "up"], { env: { PATH: `${process.env.PATH}:/usr/sbin:/sbin` } });
for (const port of failpointPorts) {
  await once(createServer((_, response) => response.end()).listen(port, "127.0.0.1"), "listening");
}
const [program, ...args] = process.argv.slice(2);
// The only regression test that kills members has no proxies.
if (args.some((arg) => arg.includes("TestRobustnessExploratory"))) await keepPeerProxiesAlive();
const [code] = await once(spawn(program!, args, { stdio: "inherit" }), "exit");
process.exit(code ?? 1);
