// Debian's programs that build packages.
import { execFile, spawnSync } from "node:child_process";
import { promisify } from "node:util";

const execute = promisify(execFile);

/** Program to the Debian package that contains it. */
const packageOf: Readonly<Record<string, string>> = {
  "dpkg-deb": "dpkg",
  "apt-get": "apt",
  "apt-ftparchive": "apt-utils",
  createrepo_c: "createrepo-c",
  gpg: "gnupg",
  rpmbuild: "rpm",
  rpmsign: "rpm",
  strip: "binutils",
  npm: "npm",
  tar: "tar",
  "aarch64-linux-gnu-strip": "binutils-aarch64-linux-gnu",
  "aarch64-linux-gnu-g++": "g++-aarch64-linux-gnu",
  "qemu-aarch64-static": "qemu-user-static",
  "qemu-x86_64-static": "qemu-user-static",
  "x86_64-linux-gnu-strip": "binutils-x86-64-linux-gnu",
  "x86_64-linux-gnu-g++": "g++-x86-64-linux-gnu",
};

export function isInstalled(program: string): boolean {
  return spawnSync("sh", ["-c", 'command -v "$1"', "sh", program]).status === 0;
}

/** Installs missing programs in CI. @throws {Error} with the packages to install, anywhere else */
export function requireTools(programs: readonly string[]): void {
  const missing = programs.filter((program) => !isInstalled(program));
  if (missing.length === 0) return;
  const packages = [...new Set(missing.map((program) => packageOf[program] ?? program))];
  const command = `apt-get install --no-install-recommends ${packages.join(" ")}`;
  const mayInstall = process.env.CI === "true" && process.getuid?.() === 0 && isInstalled("apt-get");
  if (!mayInstall) {
    throw new Error(`Cannot build packages without ${missing.join(", ")}: run "${command}" as root`);
  }
  console.log(`installing ${packages.join(", ")}`);
  const args = ["install", "-y", "-qq", "--no-install-recommends", ...packages];
  const env = { ...process.env, DEBIAN_FRONTEND: "noninteractive" };
  spawnSync("apt-get", ["update", "-qq"], { stdio: "inherit", env });
  const { status } = spawnSync("apt-get", args, { stdio: "inherit", env });
  if (status !== 0) throw new Error(`Cannot install build tools: "${command}" failed, see above`);
}

/** @returns standard output @throws {Error} with the program's output */
export async function run(
  program: string,
  args: readonly string[],
  options: { readonly cwd?: string; readonly env?: NodeJS.ProcessEnv } = {},
): Promise<string> {
  const outputBytesMax = 16 * 1024 * 1024;
  const running = execute(program, args, { ...options, maxBuffer: outputBytesMax });
  const { stdout } = await running.catch((error: Error & { stderr?: string; stdout?: string }) => {
    const output = `${error.stderr ?? ""}${error.stdout ?? ""}`.trim() || error.message;
    throw new Error(`Cannot run ${program} ${args.join(" ")}: ${output}`, { cause: error });
  });
  return stdout;
}
