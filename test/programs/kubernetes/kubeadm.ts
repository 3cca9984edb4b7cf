// What kubeadm gives a control plane: certificates, and the flags of etcd.
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { loopbackHost } from "../../support/addresses.ts";
import { type MemberKind, runsUpstream } from "../../support/cluster/member.ts";
import { upstreamMinor } from "../../support/upstream.ts";
import { runToSuccess } from "../support/run-to-success.ts";

export const kubernetesVersion = "1.34.3";

/** Kubernetes rejects a loopback address here. This one (RFC 5737) is only written into certificates and objects. */
export const advertisedAddress = "192.0.2.1";

export interface Pki {
  /** kubeadm's /etc/kubernetes/pki. */
  readonly directory: string;
  /** PEM texts for a client of the API server in the group system:masters. */
  readonly admin: { readonly ca: string; readonly cert: string; readonly key: string };
}

export async function createPki(bin: string, parent: string): Promise<Pki> {
  const directory = join(parent, "pki");
  const apiVersion = "kubeadm.k8s.io/v1beta4";
  const documents = [
    {
      apiVersion,
      kind: "InitConfiguration",
      localAPIEndpoint: { advertiseAddress: advertisedAddress },
      // Without a socket, kubeadm searches the machine for a container runtime.
      nodeRegistration: { name: "control-plane", criSocket: `unix://${parent}/unused.sock` },
    },
    {
      apiVersion,
      kind: "ClusterConfiguration",
      // Without a version, kubeadm asks the internet for the latest.
      kubernetesVersion,
      certificatesDir: directory,
      apiServer: { certSANs: [loopbackHost] },
      etcd: { local: { serverCertSANs: [loopbackHost], peerCertSANs: [loopbackHost] } },
    },
  ];
  const config = join(parent, "kubeadm.yaml");
  await writeFile(config, documents.map((document) => JSON.stringify(document)).join("\n---\n"));
  const kubeadm = (...args: string[]) => runToSuccess([join(bin, "kubeadm"), ...args, `--config=${config}`]);
  await kubeadm("init", "phase", "certs", "all");
  const kubeconfig = await kubeadm("kubeconfig", "user", "--client-name=admin", "--org=system:masters");
  const decode = (field: string) => atob(new RegExp(`${field}-data: (\\S+)`).exec(kubeconfig)![1]!);
  const ca = await readFile(join(directory, "ca.crt"), "utf8");
  return { directory, admin: { ca, cert: decode("client-certificate"), key: decode("client-key") } };
}

/** The flags of kubeadm's etcd manifest, except for addresses and the files that `MemberSpec.tls` sets. */
export function memberFlags({ directory }: Pki, kind: MemberKind): readonly string[] {
  const isExperimental = runsUpstream(kind) && upstreamMinor() < 6;
  return [
    `--peer-cert-file=${directory}/etcd/peer.crt`,
    `--peer-key-file=${directory}/etcd/peer.key`,
    "--snapshot-count=10000",
    isExperimental ? "--experimental-initial-corrupt-check=true" : "--feature-gates=InitialCorruptCheck=true",
    `--${isExperimental ? "experimental-" : ""}watch-progress-notify-interval=5s`,
  ];
}
