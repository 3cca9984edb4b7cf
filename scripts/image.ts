// `npm run image [-- --arch amd64] [-- --out <dir>] [-- --compression none]`: creates
// dist/images/etcd-appliance_<version>_<arch>.tar, an OCI image with the programs of the packages. It needs no daemon,
// and the same commit and Debian packages give the same bytes.
import { mkdir, rm, stat } from "node:fs/promises";
import { join, relative, resolve } from "node:path";
import { parseArgs } from "node:util";
import { buildFromSource } from "./build.ts";
import { buildImage } from "./image/build-image.ts";
import { imageCompressions } from "./image/oci-archive.ts";
import { selectValues, sourceEpoch } from "./package/arguments.ts";
import { architectures, root } from "./package/identity.ts";
import { platformParts } from "./package/platform-parts.ts";

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: { out: { type: "string" }, arch: { type: "string" }, compression: { type: "string", default: "gzip" } },
  });
  const names = architectures.map(({ deb }) => deb);
  const archs = selectValues("architecture", values.arch, names);
  const compression = selectValues("compression", values.compression, imageCompressions)[0]!;
  const outDir = resolve(values.out ?? join(root, "dist", "images"));
  const work = `${outDir}.work`;
  const epoch = sourceEpoch();
  await mkdir(outDir, { recursive: true });
  const dist = join(work, "programs");
  await buildFromSource(dist);
  for (const machine of architectures.filter(({ deb }) => archs.includes(deb))) {
    const directory = join(work, machine.deb);
    const parts = await platformParts(machine, directory);
    const { path } = await buildImage({ machine, dist, parts, work: directory, epoch, compression, outDir });
    const { size } = await stat(path);
    console.log(`${relative(root, path)}  ${(size / 1e6).toFixed(1)} MB`);
  }
  await rm(work, { recursive: true });
}

await main().catch((error: Error) => {
  console.error(error.message);
  process.exitCode = 1;
});
