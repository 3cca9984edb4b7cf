import { codesBefore36, type EtcdError, type StatusCode } from "../../platform/base/index.ts";
import { isNewer, isVersionDecided } from "../core/index.ts";

/** The gRPC code of an error in a cluster of this version, so that all members of a mixed cluster send the same one. */
export function findErrorCode({ kind, code }: EtcdError, clusterVersion: string): StatusCode {
  const older = codesBefore36[kind];
  if (older !== undefined && isVersionDecided(clusterVersion) && isNewer("3.6.0", clusterVersion)) return older;
  return code as StatusCode;
}
