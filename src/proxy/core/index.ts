// What both proxies share: the connections to members, failover, watches and lease renewals.
export { type Caller, formatIdentity, listCredentials, localClientField } from "./calls/caller.ts";
export { noteRevision, readRevision } from "./calls/header-revision.ts";
export { keepAliveMethod } from "./calls/lease-renewals.ts";
export { callMember, MemberCall, type MemberRequest } from "./calls/member-call.ts";
export { encoded, lostText, prefixBytes } from "./calls/member-stream.ts";
export { methodAt, type ProxiedMethod, takesSingleRequest } from "./calls/methods.ts";
export { memberHttp2Limits, memberLimits, streamLimits } from "./limits.ts";
export type { Member, MemberDeps } from "./members/member.ts";
export { chooseLane, type MemberLink } from "./members/member-link.ts";
export { type ClientSession, MemberPool } from "./members/member-pool.ts";
export { loopText, type ProbeResult, probeCall } from "./members/probe.ts";
export { watchMethod } from "./watch/client-watches.ts";
export type { WatchLayer } from "./watch/member-watches.ts";
export type { FeedSharing, FeedStart, WatchFeed } from "./watch/watch-feed.ts";
export type { FeedWatch } from "./watch/watcher.ts";
