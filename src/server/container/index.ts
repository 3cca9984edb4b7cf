export * from "./bitnami.ts";
export { bitnamiDataDir, findDataDirOverride } from "./bitnami-data-dir.ts";
export { withoutOverriddenDefaults } from "./image-defaults.ts";
export { joinCluster } from "./join-cluster.ts";
export { listNeededPaths } from "./needed-paths.ts";
export { becomeOwnUser, ownUser } from "./own-user.ts";
