// etcdctl cluster restart --if-changed: brings new settings or a new release into effect on this machine.

import { checkMachine } from "../check-conf.ts";
import { AdminError, invalidArgument } from "../error.ts";
import { formatFindings } from "../settings/check-startable.ts";
import type { ClusterAccess } from "./cluster-access.ts";
import { prepareOwnRestart } from "./commands.ts";
import { startLocalMember } from "./local-member.ts";
import type { LocalOptions } from "./options.ts";
import type { Task } from "./steps.ts";
import { inspectHost, listPendingChanges } from "./this-host.ts";

/** A member is restarted with the checks of a rolling restart, and a proxy at once. @throws {AdminError} */
export async function planRestartIfChanged(access: ClusterAccess, options: LocalOptions): Promise<Task> {
  const { env, settingsFile } = options;
  const { name, role, service } = await inspectHost(settingsFile);
  if (service === null) throw invalidArgument(`--if-changed needs the file of a systemd unit, not ${settingsFile}`);
  const changes = listPendingChanges(service);
  if (changes.length === 0) {
    const state = service.isRunning ? "runs with its current settings and program" : "is not running";
    return { title: `${service.unit} ${state}`, notes: [], steps: [] };
  }
  const checked = await checkMachine(settingsFile, env);
  if (!checked.startable) {
    throw new AdminError([`${service.unit} could not start with its settings:`, ...formatFindings(checked)].join("\n"));
  }
  const { notes, steps } =
    role === "member"
      ? await prepareOwnRestart(access, { ...options, restartCommand: `systemctl restart ${service.unit}` })
      : {
          notes: [],
          steps: [{ text: `restart ${service.unit}`, stops: service.unit, run: () => startLocalMember(options) }],
        };
  return { title: `Restart ${name}`, notes: [`changed since its start: ${changes.join(", ")}`, ...notes], steps };
}
