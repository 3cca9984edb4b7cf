// The settings file of a machine that joins a cluster, as a member or as a proxy.

import { readFile } from "node:fs/promises";
import { serviceFiles, settingByVariable } from "../../platform/config/index.ts";
import { recordChange } from "../durable-changes.ts";
import { checkStaged } from "../init/check-staged.ts";
import { existingConf, fillConf, StagedConf } from "../init/conf-file.ts";
import { type ConfValues, editConf, parseConf } from "../init/edit-conf.ts";
import { describeLostSettings, listEdits, localizeSettings, type PortableSettings } from "../init/operator-settings.ts";
import { type JoinPlan, joinSettings, type ProxyPlan, proxySettings } from "../init/plan.ts";
import { withRenewal } from "../init/secure-cluster.ts";
import type { Reporter } from "../reporter.ts";
import { describeOtherOwner } from "./local-member.ts";
import type { SetupOptions } from "./options.ts";

type Joining =
  | ProxyPlan
  | (JoinPlan & {
      readonly initialCluster: string;
      /** The settings of another member. They apply unless this machine has its own values. */
      readonly inherited?: PortableSettings | undefined;
    });

interface Rewrite {
  readonly isNeeded: boolean;
  /** Names the settings that the new file does not keep. */
  readonly notes: readonly string[];
  /** Checks and writes the file, and keeps a copy of an edited one. @throws {AdminError} */
  write(reporter: Reporter): Promise<string>;
}

/**
 * Plans the new settings file. A file of the same member or proxy is edited in place, and any other file is replaced.
 * @throws {AdminError}
 */
export async function planRewrite(plan: Joining, options: SetupOptions): Promise<Rewrite> {
  const { now, settingsFile: file } = options;
  const old = await existingConf(file);
  const role = plan.kind === "proxy" ? "proxy" : "member";
  const isEdited = old.values.size > 0 && (await describeOtherOwner(file, { name: plan.name, role })) === undefined;
  const planned = new Map([
    ...(plan.kind === "proxy"
      ? proxySettings(plan)
      : [
          ...(await listInherited(plan, { file, kept: isEdited ? old.values : new Map() })),
          ...joinSettings(await withRenewal(plan, options), plan.initialCluster),
        ]),
    ...localizeSettings(options.givenSettings, plan.address),
  ]);
  const edits = listEdits(old.values, planned);
  const what = `${role === "proxy" ? "a proxy" : "a joining member"}, ${plan.name}`;
  const title = `Written by etcdctl init on ${now().toISOString().slice(0, 10)}: ${what}.`;
  const text = isEdited ? editConf(old.bytes, edits) : Buffer.from(fillConf(planned, title));
  const isNeeded = !isEdited || edits.size > 0;
  const isYaml = old.kind === "changed" && old.values.size === 0;
  return {
    isNeeded,
    notes: isYaml ? [`nothing of ${file} is carried over`] : describeLostSettings(old.values, parseConf(text)),
    write: async (reporter) =>
      isNeeded ? install(text, { ...options, keepsOld: old.kind === "changed", reporter }) : `${file} is up to date`,
  };
}

async function listInherited(
  { address, inherited = {} }: Extract<Joining, JoinPlan>,
  { file, kept }: { readonly file: string; readonly kept: ConfValues },
): Promise<ConfValues> {
  const second = file === serviceFiles[0] ? await readFile(serviceFiles[1]!).then(parseConf, () => []) : [];
  // Settings are compared instead of variables, because only one of a setting's aliases may be set.
  const identify = (variable: string): string | undefined => settingByVariable.get(variable)?.name;
  const own = new Set([...kept, ...second].map(([variable]) => identify(variable)));
  return new Map([...localizeSettings(inherited, address)].filter(([variable]) => !own.has(identify(variable))));
}

async function install(
  text: Buffer,
  options: SetupOptions & { readonly keepsOld: boolean; readonly reporter: Reporter },
): Promise<string> {
  const file = options.settingsFile;
  const staged = await StagedConf.write(file, text);
  try {
    if (!options.skipCheck) await checkStaged(staged, options);
  } catch (error) {
    await staged.discard();
    throw error;
  }
  const kept = await staged.putInPlace(options.keepsOld, options.now());
  recordChange(`${file} is written`);
  return kept === undefined ? `wrote ${file}` : `wrote ${file}; the old file is kept as ${kept}`;
}
