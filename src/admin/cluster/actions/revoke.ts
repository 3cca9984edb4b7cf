// Revokes the certificates of machines that have left a cluster.

import { awaitShared } from "../../certs/await-shared.ts";
import { Ca } from "../../certs/ca.ts";
import { readMemberSettings } from "../../certs/host-settings.ts";
import { describeLeftBehind } from "../../certs/left-behind.ts";
import { listMachines, unknownUsage } from "../../certs/machines.ts";
import { CertManager } from "../../certs/manager.ts";
import { type CertPaths, hasCaIn, locateCa } from "../../certs/paths.ts";
import { recordChange } from "../../durable-changes.ts";
import { AdminError } from "../../error.ts";
import { pollUntil } from "../../poll.ts";
import type { LocalOptions } from "../options.ts";
import type { Step } from "../steps.ts";
import type { Context } from "./context.ts";

/** A running member gets the CA within seconds. */
const caTimeoutMs = 30_000;

export interface RevokeMachines {
  readonly kind: "revoke-machines";
  /** See `Machine.id`. */
  readonly ids: readonly string[];
}

export function revokeMachinesStep(
  { ids }: Pick<RevokeMachines, "ids">,
  { options }: { readonly options: CertPaths & Pick<LocalOptions, "now"> },
): Step {
  return {
    text: `revoke the certificates of ${ids.join(", ")}`,
    async run(reporter) {
      const manager = await CertManager.open({ ...options, now: options.now(), reporter, mayCreate: false });
      try {
        await manager.revoke({ operands: ids, lost: false, force: true });
        recordChange("the certificates are revoked");
        await manager.share();
        for (const command of manager.pendingCopies()) reporter.info(`now run: ${command}`);
      } finally {
        manager.close();
      }
      return undefined;
    },
  };
}

/** Revokes the machines that had these names before a replacement or a recovery. */
export interface RevokeFormer {
  readonly kind: "revoke-former";
  readonly names: readonly string[];
  /** The ID of this machine, which keeps its certificates even if it has one of the names. */
  readonly machineId: string;
}

/**
 * This step needs a shared CA, and this machine's member must be running to send the revocation to the others. If it
 * fails, the command's progress file stays, so that a repeated command takes the step again.
 */
export function revokeFormerStep({ names, machineId }: RevokeFormer, { options }: Context): Step {
  return {
    text: `revoke the former certificates of ${names.join(", ")}`,
    async run(reporter) {
      const place = await pollUntil({
        what: "another member to send the CA",
        timeoutMs: Math.min(options.waitMs, caTimeoutMs),
        async poll() {
          const found = await locateCa(options);
          return found.isShared && (await hasCaIn(found.directory)) ? found : undefined;
        },
      }).catch((cause: Error) => {
        const remedy =
          "see journalctl -u etcd, and run this command again; for a lost CA, see the manual's how-to/tls.md";
        throw new AdminError(`${cause.message}, so nothing is revoked yet: ${remedy}`, { cause });
      });
      const ca = await Ca.open(place, { now: options.now() });
      try {
        const others = listMachines(ca.state, unknownUsage).filter(
          (one) => one.id !== machineId && one.state !== "revoked",
        );
        for (const name of names) {
          const former = others.filter((one) => one.name === name);
          if (former.length === 0) continue;
          const notes = new Set(former.flatMap(({ id }) => describeLeftBehind(ca.state, id)));
          for (const { id } of former) await ca.revoke(id);
          recordChange(`${name} is revoked`);
          for (const note of notes) reporter.info(note);
        }
      } finally {
        ca.close();
      }
      await awaitShared(ca, await readMemberSettings(options.settingsFile));
      return undefined;
    },
  };
}
