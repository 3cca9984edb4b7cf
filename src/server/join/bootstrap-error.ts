/** This member cannot join or form a cluster. The message is one line for the operator. Nothing was written. */
export class BootstrapError extends Error {
  override readonly name: string = "BootstrapError";
}

/** The cluster at the discovery service is already full without this member. */
export class FullClusterError extends BootstrapError {}
