// HAProxy and nginx, with the configurations that people use for gRPC.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { connect } from "node:net";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { eventually } from "../../../support/cluster/eventually.ts";
import { skipOutsideCi } from "../../../support/skip.ts";

const programs = { haproxy: "/usr/sbin/haproxy", nginx: "/usr/sbin/nginx" } as const;
type ProgramName = keyof typeof programs;

/** Marks the test as skipped if one of them is not installed. */
export function requireBalancers(t: TestContext): boolean {
  const missing = Object.entries(programs).filter(([, path]) => !existsSync(path));
  if (missing.length === 0) return true;
  skipOutsideCi(t, `${missing.map(([name]) => name).join(" and ")} missing`);
  return false;
}

interface BalancerOptions {
  readonly program: ProgramName;
  readonly directory: string;
  /** `host:port` */
  readonly listen: string;
  /** The configuration, without what every test needs. */
  readonly configuration: string;
}

/** Resolves when it listens. It is stopped after the test. */
export async function startBalancer(
  t: TestContext,
  { program, directory, listen, configuration }: BalancerOptions,
): Promise<void> {
  const own = join(directory, `${program}-${listen}`);
  await mkdir(own);
  const file = join(own, "conf");
  await writeFile(file, around[program](configuration, own));
  const args = program === "nginx" ? ["-p", own, "-c", file, "-e", "stderr"] : ["-db", "-f", file];
  const child = spawn(programs[program], args, { stdio: ["ignore", "ignore", "pipe"] });
  let output = "";
  child.stderr.on("data", (text) => {
    output += text;
  });
  const exited = once(child, "exit");
  t.after(async () => {
    child.kill("SIGTERM");
    await exited;
  });
  await eventually(`${program} listens`, async () => {
    if (child.exitCode !== null) throw new Error(output);
    const [host, port] = listen.split(":");
    const socket = connect(Number(port), host);
    await once(socket, "connect");
    socket.destroy();
    return true;
  });
}

const around: Readonly<Record<ProgramName, (inner: string, directory: string) => string>> = {
  haproxy: (inner) => `defaults
  timeout connect 5s
  timeout client 1h
  timeout server 1h
${inner}`,
  nginx: (inner, directory) => `daemon off;
pid ${directory}/pid;
events {}
http {
  access_log off;
  client_body_temp_path ${directory}/body;
  proxy_temp_path ${directory}/proxy;
  fastcgi_temp_path ${directory}/fastcgi;
  uwsgi_temp_path ${directory}/uwsgi;
  scgi_temp_path ${directory}/scgi;
${inner}
}
`,
};

/** HAProxy expects certificate and key in one file. */
export async function joinedPem({ cert, key }: { readonly cert: string; readonly key: string }) {
  const path = `${cert}.pem`;
  await writeFile(path, [await readFile(cert, "utf8"), await readFile(key, "utf8")].join(""));
  return path;
}
