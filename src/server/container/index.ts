export * from "./bitnami.ts";
export { withoutOverriddenDefaults } from "./image-defaults.ts";
export { joinCluster } from "./join-cluster.ts";
export { becomeOwnUser, ownUser } from "./own-user.ts";
