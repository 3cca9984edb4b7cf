import { loadCertificates } from "../../admin/certs/holder-files.ts";
import type { Finding } from "../../platform/base/index.ts";
import type { Settings } from "../../platform/config/index.ts";
import { findProxyIdentity } from "../../platform/tls/index.ts";
import { findExposedUrl } from "../process/index.ts";
import { finding } from "./catalog.ts";

/** A proxy with a host user does not start if other machines can reach it. */
export async function examineHostUser(settings: Settings): Promise<Finding[]> {
  const [own] = await loadCertificates(settings.clientCertFile || settings.certFile);
  const [user, url] = [own && findProxyIdentity(own)?.user, findExposedUrl(settings)];
  return user && url ? [finding("host-user-exposed", "--listen-client-urls", { user, url })] : [];
}
