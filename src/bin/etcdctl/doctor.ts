import { diagnose } from "../../admin/doctor/doctor.ts";
import type { ClientTls } from "../../admin/doctor/examine.ts";
import type { BackupCheck } from "../../admin/doctor/examine-backups.ts";
import { type LocalHost, listLocalEndpoints, readLocalHost } from "../../admin/doctor/examine-host.ts";
import { findEndpoints } from "../../admin/observe/find-endpoints.ts";
import { escapeControls, formatFinding } from "../../platform/base/index.ts";
import {
  badArguments,
  type CliInvocation,
  exitCodes,
  type FlagValues,
  ProgressLine,
  QuietExit,
  unsupported,
} from "../../platform/cli/index.ts";
import { loadCommandConfig } from "./connection.ts";

export async function doctor(invocation: CliInvocation): Promise<void> {
  const { args, flags, io } = invocation;
  if (args.length > 0) throw badArguments("doctor command accepts no arguments");
  let host: LocalHost | undefined;
  const connect = await loadCommandConfig(invocation, {
    async findFallback() {
      // Endpoints that the user names may belong to another cluster than this machine.
      if (!flags.isGiven("file") && (flags.isGiven("endpoints") || flags.isGiven("discovery-srv"))) return undefined;
      host = await readLocalHost(flags.text("file"), io.env);
      const local = host === undefined ? [] : listLocalEndpoints(host);
      return local.includes(`http://${flags.list("endpoints")[0]}`) ? undefined : local[0];
    },
  });
  const { format, text } = connect.output;
  if (format !== "simple" && format !== "json") throw unsupported(format);
  const endpoints = flags.bool("cluster") ? await findEndpoints(connect) : connect.clientOptions.endpoints;
  const diagnosis = diagnose({
    connect,
    endpoints,
    host,
    comparesHashes: flags.bool("cluster"),
    now: () => io.date(),
    ...readLocalChecks(flags),
  });
  const findings = await new ProgressLine(io).during(() => "examining the cluster", diagnosis);
  if (format === "json") text.line(escapeControls(JSON.stringify(findings)));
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
