// Runs upstream's suite in a new network namespace. The suite asks each member for its Go failpoints, and skips the
// test without a response. Given an empty list, it picks among the faults that it causes from outside.
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:http";

const failpointPorts = [12381, 22381, 32381];

execFileSync("ip", ["link", "set", "lo", "up"], { env: { PATH: `${process.env.PATH}:/usr/sbin:/sbin` } });
for (const port of failpointPorts) {
  await once(createServer((_, response) => response.end()).listen(port, "127.0.0.1"), "listening");
}
const [program, ...args] = process.argv.slice(2);
const [code] = await once(spawn(program!, args, { stdio: "inherit" }), "exit");
process.exit(code ?? 1);
