// Runs inside user-mode Linux, which has its own ports and cgroups. The arguments are etcd's command.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { connect, type Socket } from "node:net";
import { setTimeout } from "node:timers/promises";

const [port, watchers, group] = [2379, 500, "/sys/fs/cgroup/member"];

async function put(value: string): Promise<boolean> {
  const body = JSON.stringify({ key: btoa("config"), value: btoa(value) });
  const response = await fetch(`http://127.0.0.1:${port}/v3/kv/put`, { method: "POST", body });
  await response.arrayBuffer();
  return response.ok;
}

writeFileSync("/sys/fs/cgroup/cgroup.subtree_control", "+memory");
// The kernel's own limit for all sockets must not protect the member.
writeFileSync("/proc/sys/net/ipv4/tcp_mem", "400000 400000 400000");
mkdirSync(group);
writeFileSync(`${group}/memory.max`, "256M");
const command = [...process.argv.slice(2), "--data-dir=/run/member", "--log-level=error"];
const member = spawn("sh", ["-c", `echo $$ >${group}/cgroup.procs && exec "$@"`, "sh", ...command], {
  stdio: "inherit",
});
member.on("exit", (code, signal) => assert.fail(`the member exited with ${code ?? signal}`));
while (!(await put("").catch(() => false))) await setTimeout(200);

async function watch(): Promise<Socket> {
  const body = JSON.stringify({ create_request: { key: btoa("config") } });
  const socket = connect(port, "127.0.0.1").on("error", () => {});
  socket.write(`POST /v3/watch HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${body.length}\r\n\r\n${body}`);
  await readUntil(socket, "created");
  return socket;
}

async function readUntil(socket: Socket, wanted: string): Promise<void> {
  let text = "";
  for await (const chunk of socket.iterator({ destroyOnReturn: false })) {
    text += chunk;
    if (text.includes(wanted)) return;
  }
  assert.fail("a watcher that reads was disconnected");
}

for (let n = 0; n < watchers; n++) await watch();
const reader = await watch();
// The events are so small that only their backlog can fill the budget. Each client's kernel takes the first 200 kB.
const value = "v".repeat(6_000);
const events = (200_000 + 250e6 / watchers) / btoa(value).length;
let peakBytes = 0;
for (let n = 0; n < events; n++) {
  while (!(await put(value))) await setTimeout(200);
  await readUntil(reader, "}]}");
  const stat = readFileSync(`${group}/memory.stat`, "utf8");
  peakBytes = Math.max(peakBytes, Number(/^sock (\d+)/m.exec(stat)![1]));
}
assert.ok(peakBytes > 8 << 20, `the cgroup was charged only ${peakBytes} bytes for the sockets`);
console.log(`survived with up to ${peakBytes >> 20} MiB in sockets`);
process.exit();
