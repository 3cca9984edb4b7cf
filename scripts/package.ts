// `npm run package [-- --arch amd64] [-- --format deb] [-- --out <dir>] [-- --compression none]`: creates
// dist/packages/*.deb, *.rpm and *.tar.gz, which are identical to the byte for the same commit and tools.
import { mkdir, rm, stat } from "node:fs/promises";
import { join, relative, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { buildFromSource } from "./build.ts";
import { selectValues, sourceEpoch } from "./package/arguments.ts";
import { buildPackage, packageFormats } from "./package/build-package.ts";
import { compressions } from "./package/deb.ts";
import { architectures, root } from "./package/identity.ts";
import { platformParts } from "./package/platform-parts.ts";

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      out: { type: "string" },
      arch: { type: "string" },
      format: { type: "string" },
      compression: { type: "string", default: "xz" },
    },
  });
  const names = architectures.map(({ deb }) => deb);
  const archs = selectValues("architecture", values.arch, names);
  const formats = selectValues("format", values.format, packageFormats);
  const compression = selectValues("compression", values.compression, compressions)[0]!;
  const outDir = resolve(values.out ?? join(root, "dist", "packages"));
  const work = `${outDir}.work`;
  const epoch = sourceEpoch();
  await mkdir(work, { recursive: true });
  await mkdir(outDir, { recursive: true });
  const dist = join(work, "programs");
  await buildFromSource(dist);
  for (const machine of architectures.filter(({ deb }) => archs.includes(deb))) {
    const parts = await platformParts(machine, join(work, machine.node));
    for (const format of formats) {
      const made = await buildPackage(format, { machine, dist, parts, epoch, outDir, work, compression });
      const { size } = await stat(made);
      console.log(`${relative(root, made)}  ${(size / 1e6).toFixed(1)} MB`);
    }
  }
  await rm(work, { recursive: true });
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  await main().catch((error: Error) => {
    console.error(error.message);
    process.exitCode = 1;
  });
}
