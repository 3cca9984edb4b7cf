export { findUnmatchedUrl, includesUrl, isSameUrlList, leadToSameSockets } from "./compare.ts";
export { connectTcp, dialWith } from "./connect.ts";
export { formatHostPort, parseHostPort, stripPort, unbracketHost } from "./host-port.ts";
export { canonicalHost, formatIp, isLoopback, isWildcard, parseIp, unmapIp } from "./ip.ts";
export { createRememberingLookup, sharedLookup } from "./lookups.ts";
export { isThisMachine, type LookupHost, lookupHost, lookupNames, lookupOneAddress } from "./resolve.ts";
export {
  type EtcdUrl,
  parseDialAddress,
  parseUrl,
  parseUrlAddress,
  type TcpUrl,
  type UnixUrl,
  urlHost,
} from "./url.ts";
