// A proxy stays with the cluster that it first joined, whatever its settings say. A join file of another cluster is an
// explicit choice, so the proxy has to forget the former one.

import { mkdtempDisposable, rename, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { includesUrl } from "../../platform/address/index.ts";
import { formatHexId } from "../../platform/base/index.ts";
import { asOwnerOfName, readTrusted } from "../../platform/host/index.ts";
import { proxyFilesIn } from "../certs/holder-files.ts";
import { withEndpoint } from "../connection.ts";
import { fetchPage } from "../fetch-page.ts";
import { fetchHeader } from "../observe/members.ts";
import type { ProxyJoinFile } from "./join-file.ts";
import { stopLocalMember } from "./local-member.ts";
import type { LocalOptions } from "./options.ts";
import type { Step } from "./steps.ts";

/** The format is in proxy/reverse/members/known-cluster.ts. */
interface SavedCluster {
  readonly ClusterID?: string;
  readonly ClientURLs?: readonly string[];
}

/** @param isNew - Whether the join file changes the settings. */
export async function planForgetting(
  file: ProxyJoinFile,
  { env, settingsFile, isNew }: Pick<LocalOptions, "env" | "settingsFile"> & { readonly isNew: boolean },
): Promise<Step[]> {
  const path = join(file.dataDir, "proxy", "cluster");
  const saved = await readTrusted(path)
    .then((bytes) => JSON.parse(bytes.toString()) as SavedCluster)
    .catch(() => undefined);
  if (!saved) return [];
  const ids = await queryClusterIds(file);
  // If the members in an old join file are all gone, the saved list is the only way to the cluster.
  const isOther =
    ids.length === 0
      ? isNew && !file.endpoints.some((url) => includesUrl(saved.ClientURLs ?? [], url))
      : !ids.includes(saved.ClusterID ?? "");
  const run = async (): Promise<string> => {
    await stopLocalMember({ env, settingsFile });
    await asOwnerOfName(path, () => rename(path, `${path}.former`));
    return `its members are kept in ${path}.former`;
  };
  const text = `leave the former cluster, ${saved.ClusterID ?? "whose ID is unknown"}`;
  return isOther ? [{ text, run }] : [];
}

/** Queries the endpoints with the certificate in the join file, without installing it. */
async function queryClusterIds({ name, certificates, endpoints }: ProxyJoinFile): Promise<string[]> {
  await using directory = await mkdtempDisposable(join(tmpdir(), "etcdctl-"));
  const embedded = Object.entries(certificates);
  for (const [fileName, base64] of embedded) await writeFile(join(directory.path, fileName), base64, "base64");
  const { caBundle, pairs } = proxyFilesIn(directory.path, name);
  const tls = { caFile: caBundle[0]!, certFile: pairs[0]!.cert, keyFile: pairs[0]!.key };
  const options = { timeoutMs: 5_000 };
  const query = async (url: string): Promise<string> => {
    const clientOptions = { endpoints: [url], ...(embedded.length > 0 && { tls }) };
    // This page needs no login, but upstream etcd does not have it.
    const { status, text } = await fetchPage(clientOptions, { path: "/cluster", ...options });
    if (status === 200) return (JSON.parse(text) as { readonly clusterId: string }).clusterId;
    const header = await withEndpoint({ clientOptions, options }, url, (caller) => fetchHeader(caller, options));
    return formatHexId(header.clusterId);
  };
  return (await Promise.all(endpoints.map((url) => query(url).catch(() => [])))).flat();
}
