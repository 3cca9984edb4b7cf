// Options that the cluster operations share.

import type { CertPaths } from "../certs/paths.ts";
import type { PortableSettings } from "../init/operator-settings.ts";
import type { Environment } from "../run-child.ts";

export interface TaskOptions {
  /** Timeout of each wait for a member or for the cluster. */
  readonly waitMs: number;
  /** The environment for child processes. */
  readonly env: Environment;
  readonly now: () => Date;
}

/** The options of operations that change this machine's member. */
export interface LocalOptions extends TaskOptions, CertPaths {}

/** The options of operations that write join files for other machines. */
export interface JoinFileOptions extends LocalOptions {
  readonly outDirectory: string;
  /** See `RemoteOptions`. */
  readonly sshCommand?: string;
}

/** The options of operations that set up this machine as a new member. */
export interface SetupOptions extends LocalOptions, SetupChoices {}

export interface SetupChoices {
  /** Whether the settings file of another member may be replaced. */
  readonly force: boolean;
  /** Further settings, from the command line. */
  readonly givenSettings: PortableSettings;
  /** Adds the recommended settings that are not given, inherited or already on this machine. */
  readonly isRecommended?: boolean;
  /** Skips `etcd --check-config`. */
  readonly skipCheck: boolean;
}
