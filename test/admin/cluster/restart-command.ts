// A stand-in for `ssh {host} systemctl restart etcd`, for --restart-command: it asks the test to restart the member.
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import type { Teardown } from "./machines.ts";

export async function restartCommand(t: Teardown, restart: (name: string) => Promise<void>): Promise<string> {
  const server = createServer(async ({ url }, response) => {
    const isDone = await restart(url!.slice(1)).then(
      () => true,
      () => false,
    );
    response.writeHead(isDone ? 200 : 500).end();
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  t.after(() => server.close());
  const { port } = server.address() as AddressInfo;
  const fetching = `fetch('http://127.0.0.1:${port}/{name}').then((r) => process.exit(r.ok ? 0 : 1))`;
  return `${process.execPath} -e "${fetching}"`;
}
