// The log of a member or proxy, and its first lines.
import {
  applianceCommit,
  applianceVersion,
  type Clock,
  type Logger,
  parseLogRotation,
} from "../../platform/base/index.ts";
import {
  effectiveSettingsFields,
  effectiveSettingsMessage,
  etcdVersion,
  plainListeners,
  plainListenersMessage,
  type RunResolution,
  type Settings,
  usedVariables,
} from "../../platform/config/index.ts";
import { Log } from "../../platform/host/index.ts";

export function openLog(settings: Settings, clock: Clock): Log {
  return new Log({
    clock,
    level: settings.debug ? "debug" : settings.logLevel,
    outputs: settings.logOutputs,
    format: settings.logFormat,
    readableJournal: settings.readableJournal,
    journalStream: process.env.JOURNAL_STREAM,
    ...(settings.enableLogRotation && { rotation: parseLogRotation(settings.logRotationConfigJson) }),
  });
}

export function describeStart(resolution: RunResolution, logger: Logger): void {
  for (const { name, value } of usedVariables(resolution.provenance)) {
    logger.debug("recognized and used environment variable", { "variable-name": name, "variable-value": value });
  }
  for (const warning of resolution.warnings) logger.warn(warning.message, warning.fields);
  const plain = plainListeners(resolution.settings);
  if (plain.length > 0) {
    const addresses = plain.map(({ flag, url }) => `${url} (--${flag})`);
    logger.warn(plainListenersMessage, { addresses });
  }
  logger.info("starting an etcd server", {
    "etcd-version": etcdVersion,
    "appliance-version": applianceVersion,
    "git-sha": applianceCommit,
    "node-version": process.version,
    arch: process.arch,
  });
  logger.info(effectiveSettingsMessage, effectiveSettingsFields(resolution));
}
