// Services of a test, with a `systemctl` for the programs under test: it passes its arguments to this process, which
// starts and stops the host that has the name of the service.
// @weight core
import { chmod, mkdir, writeFile } from "node:fs/promises";
import { createServer, type Server } from "node:net";
import { delimiter, join } from "node:path";
import type { TestContext } from "node:test";
import type { Host } from "./host.ts";

interface Unit {
  readonly host: Host;
  /** A started unit whose server does not run has failed. */
  isStarted: boolean;
}

/** Called with the arguments before they take effect. "fail": the service fails instead. */
type Hook = (verb: string, unit: string) => Promise<"fail" | undefined> | "fail" | undefined;

export class ServiceManager {
  readonly #units = new Map<string, Unit>();
  readonly #directory: string;
  readonly #server: Server;
  hook: Hook = () => undefined;

  private constructor(directory: string) {
    this.#directory = directory;
    this.#server = createServer({ allowHalfOpen: true }, (socket) => {
      let text = "";
      socket.setEncoding("utf8").on("data", (piece: string) => {
        text += piece;
      });
      socket.on("error", () => undefined);
      socket.on("end", () => {
        void this.#respond(JSON.parse(text) as string[]).then((response) => {
          socket.end(JSON.stringify(response));
        });
      });
    });
  }

  static async start(t: TestContext, directory: string): Promise<ServiceManager> {
    const manager = new ServiceManager(directory);
    await mkdir(join(directory, "bin"), { recursive: true });
    const socket = join(directory, "systemd");
    await new Promise<void>((resolve) => manager.#server.listen(socket, resolve));
    const program = join(directory, "bin", "systemctl");
    await writeFile(
      program,
      `#!${process.execPath}
const socket = require("node:net").connect(${JSON.stringify(socket)});
let text = "";
socket.on("data", (piece) => (text += piece)).on("end", () => {
  const { code, stdout } = JSON.parse(text);
  process.stdout.write(stdout);
  process.exitCode = code;
});
socket.end(JSON.stringify(process.argv.slice(2)));
`,
    );
    await chmod(program, 0o755);
    t.after(() => manager.#close());
    return manager;
  }

  /** For programs that are to find this systemctl. */
  get env(): Record<string, string> {
    return { PATH: `${join(this.#directory, "bin")}${delimiter}${process.env.PATH}` };
  }

  add(host: Host): void {
    this.#units.set(host.name, { host, isStarted: false });
  }

  async run(verb: string, name: string): Promise<void> {
    await this.#respond([verb, name]);
  }

  async #respond(args: readonly string[]): Promise<{ code: number; stdout: string }> {
    const [verb, name] = [args[0]!, args.at(-1)!];
    const unit = this.#units.get(name);
    if (unit === undefined) return { code: 0, stdout: "not-found\n" };
    const outcome = await this.hook(verb, name);
    switch (verb) {
      case "show":
        return { code: 0, stdout: "loaded\n" };
      case "is-failed":
        return { code: unit.isStarted && !unit.host.isRunning ? 0 : 1, stdout: "" };
      case "stop":
        await unit.host.stop();
        unit.isStarted = false;
        return { code: 0, stdout: "" };
      case "start":
        unit.isStarted = true;
        if (outcome !== "fail") unit.host.start();
        return { code: 0, stdout: "" };
      default:
        return { code: 0, stdout: "" };
    }
  }

  async #close(): Promise<void> {
    this.#server.close();
    await Promise.all([...this.#units.values()].map(({ host }) => host.stop()));
  }
}
