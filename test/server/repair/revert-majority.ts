import { cpSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import type { Finding } from "../../../src/platform/base/index.ts";
import { etcdutlOutput } from "../../bin/etcdutl/etcdutl.ts";
import { Operator } from "../../lifecycle/operator.ts";
import { eventually } from "../../support/cluster/eventually.ts";
import { hangTimeout } from "../../support/hosts/host.ts";
import { ServiceHost } from "../../support/hosts/service-host.ts";
import { ServiceManager } from "../../support/hosts/service-manager.ts";
import { temporaryDirectory } from "../../support/temporary-directory.ts";

export async function putAll(host: ServiceHost, prefix: string, count: number): Promise<void> {
  for (let n = 0; n < count; n++) await eventually("a put succeeds", () => host.put(`${prefix}${n}`, "v"));
}

export const has = async (host: ServiceHost, key: string) =>
  (await host.content()).keys.some((one) => one.startsWith(key));

interface Variation {
  readonly settings?: Record<string, string>;
  /** The majority restarts before m3 returns. This is called while each of them is stopped. */
  restarted?(host: ServiceHost): void;
}

/** Only m3 has the keys `newer…`. The others have written `later…` since they were reverted. m3 is starting. */
export async function revertMajority(
  t: TestContext,
  laterWrites: number,
  { settings = {}, restarted }: Variation = {},
) {
  const directory = await temporaryDirectory(t);
  const services = await ServiceManager.start(t, directory);
  const place = { directory, services, settings: { ETCD_ELECTION_TIMEOUT: "2000", ...settings } };
  const all = await ServiceHost.start(["m1", "m2", "m3"], place);
  const [m1, m2, m3] = all as [ServiceHost, ServiceHost, ServiceHost];
  await putAll(m1, "common", 1);
  for (const host of [m1, m2]) {
    host.signal("SIGSTOP");
    cpSync(host.dataDir, host.at("copy"), { recursive: true });
    host.signal("SIGCONT");
  }
  await putAll(m3, "newer", 30);
  await m3.stop();
  await Promise.all([m1.kill(), m2.kill()]);
  for (const host of [m1, m2]) {
    rmSync(host.dataDir, { recursive: true });
    renameSync(host.at("copy"), host.dataDir);
  }
  // With a lower term than that of m3, the majority could lose an election to it.
  for (let round = 0; round < 2; round++) {
    await Promise.all([m1.stop(), m2.stop()]);
    for (const host of [m1, m2]) host.start();
    await Promise.all([m1.healthy(), m2.healthy()]);
  }
  await putAll(m1, "later", laterWrites);
  if (restarted !== undefined) {
    await Promise.all([m1.stop(), m2.stop()]);
    for (const host of [m1, m2]) restarted(host);
    for (const host of [m1, m2]) host.start();
    await Promise.all([m1.healthy(), m2.healthy()]);
  }
  const returnedAt = m3.log.end;
  m3.start();

  const diagnose = async (wanted = "data-diverged"): Promise<Finding | undefined> => {
    const { stdout } = await m1.tryCtl([...m1.plainFlags, "doctor", "--cluster", "-w", "json"]);
    return (JSON.parse(stdout) as Finding[]).find(({ code }) => code === wanted);
  };
  const awaitFinding = () => eventually("doctor names the conflict", () => diagnose(), hangTimeout);
  /** Runs printed commands. The service has the name of its host. */
  const run = async (host: ServiceHost, commands: string): Promise<void> => {
    for (const command of commands.split(" && ")) {
      const [program, ...args] = command.replace("newer.db", join(directory, "newer.db")).split(" ");
      if (command === "systemctl restart etcd") await host.restart();
      else if (program === "systemctl") await services.run(args[0]!, host.name);
      else if (program === "rm") rmSync(args[0]!);
      else if (program === "etcdutl") await etcdutlOutput(...args);
      else if (args[0] === "restore") await host.ctl(...args, "--yes", "--service", host.name);
      else
        await new Operator().run(host, [...args, "--yes"], {
          reactions: [
            { says: /start it: /, run: async () => host.start() },
            { says: /systemctl restart/, run: () => host.restart() },
          ],
        });
    }
  };
  const listCommands = ({ remedy }: Finding) => remedy!.split("; ").map((step) => step.split(": ").at(-1)!);
  return { all, m1, m3, returnedAt, diagnose, awaitFinding, run, listCommands };
}
