import { diagnose } from "../../admin/doctor/doctor.ts";
import type { ClientTls } from "../../admin/doctor/examine.ts";
import type { BackupCheck } from "../../admin/doctor/examine-backups.ts";
import { findEndpoints } from "../../admin/doctor/find-endpoints.ts";
import { formatFinding } from "../../platform/base/index.ts";
import {
  badArguments,
  type CliInvocation,
  exitCodes,
  type FlagValues,
  QuietExit,
  unsupported,
} from "../../platform/cli/index.ts";
import { loadCommandConfig } from "./connection.ts";

export async function doctor(invocation: CliInvocation): Promise<void> {
  const { args, flags, io } = invocation;
  if (args.length > 0) throw badArguments("doctor command accepts no arguments");
  const connect = await loadCommandConfig(invocation);
  const { format, text } = connect.output;
  if (format !== "simple" && format !== "json") throw unsupported(format);
  const endpoints = flags.bool("cluster") ? await findEndpoints(connect) : connect.clientOptions.endpoints;
  const findings = await diagnose({
    connect,
    endpoints,
    comparesHashes: flags.bool("cluster"),
    now: () => io.date(),
    ...readLocalChecks(flags),
  });
  if (format === "json") text.line(JSON.stringify(findings));
  else for (const finding of findings) text.line(formatFinding(finding));
  text.flush();
  if (findings.some(({ severity }) => severity === "problem")) throw new QuietExit(exitCodes.error);
}

/** What to examine on this machine. The command must have the flag `--backup`. */
export function readLocalChecks(flags: FlagValues): { readonly clientTls: ClientTls; readonly backups: BackupCheck } {
  return {
    clientTls: {
      skipsVerification: flags.bool("insecure-skip-tls-verify"),
      certificateFiles: [flags.text("cert"), flags.text("cacert")].filter((file) => file !== ""),
    },
    backups: { path: flags.text("backup") },
  };
}
