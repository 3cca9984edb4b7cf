export type { EtcdUrl, LookupHost, TcpUrl, UnixUrl } from "../address/index.ts";
export * from "./config-error.ts";
export * from "./effective-log.ts";
export * from "./features.ts";
export { listIgnoredRestrictions } from "./ignored-restrictions.ts";
export { findLeftoverSyntax } from "./leftovers.ts";
export { listMemberFlags } from "./member-flags.ts";
export * from "./plain-listeners.ts";
export { decodeFileText, decodePasswordFile, isMisdecoded, replacementCharacter } from "./readers/file-text.ts";
export type { ConfigWarning } from "./readers/parsed-source.ts";
export { scanAssignments } from "./readers/systemd-assignments.ts";
export * from "./resolve.ts";
export { bootstrapError } from "./rules/bootstrap.ts";
export type { Resolved } from "./rules/rule.ts";
export { tlsPairs } from "./rules/tls.ts";
export {
  decodeServiceFile,
  ignoredLineWarnings,
  isYamlFile,
  listFileWarnings,
  readServiceFile,
  readUnitFiles,
  type ServiceFile,
  type UnitEnvironment,
} from "./service-files.ts";
export * from "./service-settings.ts";
export { redactValue, type Settings } from "./settings.ts";
export * from "./source.ts";
export { toVariableName } from "./table/setting.ts";
export { settingByVariable } from "./table/settings-table.ts";
export { parseEtcdUrl } from "./values/etcd-url.ts";
export { type InitialMember, parseInitialCluster } from "./values/initial-cluster.ts";
export { tlsCipherSuites } from "./values/tls.ts";
export * from "./version.ts";
