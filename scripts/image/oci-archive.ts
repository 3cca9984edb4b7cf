// An image as one archive: the image layout of OCI, and beside it the manifest.json that all versions of `docker load`
// read.
import { createHash } from "node:crypto";
import { gzipSync } from "node:zlib";
import type { Architecture } from "../package/identity.ts";
import { createTar, type TarEntry } from "../package/tar.ts";

/** `none` is for tests, as compression takes most of the time. */
export const imageCompressions = ["gzip", "none"] as const;
type ImageCompression = (typeof imageCompressions)[number];

interface Layer {
  readonly purpose: string;
  readonly entries: readonly TarEntry[];
}

export interface ImageOptions {
  readonly machine: Architecture;
  /** `repository:tag` */
  readonly name: string;
  readonly layers: readonly Layer[];
  /** The part of the configuration that containers get. */
  readonly config: object;
  readonly compression: ImageCompression;
  /** Seconds since 1970. */
  readonly epoch: number;
}

interface Descriptor {
  readonly mediaType: string;
  readonly digest: string;
  readonly size: number;
}

const media = "application/vnd.oci.image";

export async function ociArchive(options: ImageOptions): Promise<Buffer> {
  const { machine, name, layers, config, compression, epoch } = options;
  const blobs = new Map<string, TarEntry>();
  const add = (content: Buffer, mediaType: string): Descriptor => {
    const digest = sha256(content);
    const path = `blobs/sha256/${digest}`;
    blobs.set(path, { kind: "file", path, mode: 0o644, content });
    return { mediaType, digest: `sha256:${digest}`, size: content.length };
  };
  const addJson = (value: object, mediaType: string): Descriptor => add(Buffer.from(JSON.stringify(value)), mediaType);
  const created = new Date(epoch * 1000).toISOString();
  const tars = await Promise.all(layers.map(({ entries }) => createTar(entries, epoch)));
  const layerType = `${media}.layer.v1.tar${compression === "gzip" ? "+gzip" : ""}`;
  const packed = tars.map((tar) =>
    // Node writes no time into the header.
    add(compression === "gzip" ? gzipSync(tar, { level: 9 }) : tar, layerType),
  );
  const configured = addJson(
    {
      created,
      architecture: machine.deb,
      os: "linux",
      config,
      rootfs: { type: "layers", diff_ids: tars.map((tar) => `sha256:${sha256(tar)}`) },
      history: layers.map(({ purpose }) => ({ created, created_by: purpose })),
    },
    `${media}.config.v1+json`,
  );
  const manifest = { schemaVersion: 2, mediaType: `${media}.manifest.v1+json` };
  const described = addJson({ ...manifest, config: configured, layers: packed }, manifest.mediaType);
  const index = {
    schemaVersion: 2,
    mediaType: `${media}.index.v1+json`,
    manifests: [
      {
        ...described,
        platform: { architecture: machine.deb, os: "linux" },
        annotations: {
          "io.containerd.image.name": `docker.io/library/${name}`,
          "org.opencontainers.image.ref.name": name.slice(name.indexOf(":") + 1),
        },
      },
    ],
  };
  const pathOf = ({ digest }: Descriptor): string => `blobs/${digest.replace(":", "/")}`;
  const forDocker = [{ Config: pathOf(configured), RepoTags: [name], Layers: packed.map(pathOf) }];
  const json = (path: string, value: object): TarEntry => {
    return { kind: "file", path, mode: 0o644, content: Buffer.from(JSON.stringify(value)) };
  };
  const layout = json("oci-layout", { imageLayoutVersion: "1.0.0" });
  const entries = [...blobs.values(), layout, json("index.json", index)];
  return createTar([...entries, json("manifest.json", forDocker)], epoch);
}

function sha256(bytes: Buffer): string {
  return createHash("sha256").update(bytes).digest("hex");
}
