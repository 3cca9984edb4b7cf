export { MemberCerts } from "./member-certs.ts";
export { ProxyRenewer } from "./proxy-renewer.ts";
