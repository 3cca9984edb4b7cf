import manifest from "../../../package.json" with { type: "json" };

/**
 * The release of etcd whose behaviour is provided, and the version reported to clients, members and users of the tools.
 */
export const etcdVersion = "3.7.5";

/** Version of the appliance, and of its packages. */
export const applianceVersion: string = manifest.version;

/** The major and minor parts of `etcdVersion`. */
export const apiVersion = "3.7";
