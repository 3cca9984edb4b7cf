import { Readable } from "node:stream";
import type { CliIo } from "../io.ts";
import { LineReader } from "../line-reader.ts";

interface FakeIoOptions {
  readonly env?: Readonly<Record<string, string>>;
  readonly stdin?: string | Buffer;
  /** The replies typed at a terminal, in order. Without them there is no terminal. */
  readonly secrets?: readonly string[];
}

/** A process that records its output. Texts are latin1, so that bytes can be compared. */
interface FakeIo extends CliIo {
  readonly stdoutText: string;
  readonly stderrText: string;
  /** Resolves `interrupted`. */
  interrupt(): void;
}

export function fakeIo({ env = {}, stdin = "", secrets }: FakeIoOptions = {}): FakeIo {
  const input = Buffer.from(stdin);
  const responses = [...(secrets ?? [])];
  const stdout = recorder();
  const stderr = recorder();
  const lines = new LineReader(Readable.from([input]));
  const { promise: interrupted, resolve: interrupt } = Promise.withResolvers<NodeJS.Signals>();
  return {
    env,
    stdin: {
      isTerminal: secrets !== undefined,
      readAll: async () => input,
      readLine: () => lines.next(),
      async readSecret(prompt) {
        stdout.write(prompt);
        const secret = responses.shift() ?? (await lines.next()) ?? "";
        stdout.write("\n");
        return secret;
      },
    },
    stdout,
    stderr,
    nowMs: () => performance.now(),
    date: () => new Date(),
    interrupted: () => interrupted,
    interrupt: () => interrupt("SIGINT"),
    get stdoutText() {
      return stdout.text();
    },
    get stderrText() {
      return stderr.text();
    },
  };
}

function recorder() {
  const parts: Buffer[] = [];
  return {
    isTerminal: false,
    columns: 80,
    write(bytes: Buffer | string) {
      parts.push(typeof bytes === "string" ? Buffer.from(bytes) : Buffer.from(bytes));
    },
    text: () => Buffer.concat(parts).toString("latin1"),
  };
}
