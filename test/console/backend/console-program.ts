// `etcdctl console` as a browser sees it.
import { type IncomingMessage, type RequestOptions, request as requestPlain } from "node:http";
import { request as requestSecure } from "node:https";
import { text } from "node:stream/consumers";
import { type CommandResult, Conversation } from "../../support/command.ts";
import { ownCommand } from "../../support/own-command.ts";

export interface Asked {
  /** @default POST with a body, GET without */
  readonly method?: string;
  readonly body?: unknown;
  /** In addition to those of the page, or instead of them. Undefined removes one. */
  readonly headers?: Readonly<Record<string, string | undefined>>;
}

export interface Answered {
  readonly status: number;
  readonly headers: IncomingMessage["headers"];
  readonly body: string;
}

/** The address of a console, of etcdctl or of a member. */
export class ConsoleAddress {
  readonly url: string;
  readonly #ca: Buffer | undefined;
  /** As the page keeps it. */
  session: string | undefined;

  /** @param url - ends with /console/ */
  constructor(url: string, ca?: Buffer) {
    this.url = url;
    this.#ca = ca;
  }

  /** The answer as soon as its head is there. @param path - relative to the page */
  open(path: string, { method, body, headers = {} }: Asked = {}): Promise<IncomingMessage> {
    const url = new URL(path, this.url);
    const given: Record<string, string | undefined> = {
      "X-Etcd-Console": this.session ?? "page",
      Origin: url.origin,
      ...(body !== undefined && { "Content-Type": "application/json" }),
      ...headers,
    };
    const sent = Object.fromEntries(
      Object.entries(given).filter((pair): pair is [string, string] => pair[1] !== undefined),
    );
    const options: RequestOptions = {
      method: method ?? (body === undefined ? "GET" : "POST"),
      headers: sent,
      agent: false,
    };
    return new Promise((resolve, reject) => {
      const request =
        url.protocol === "http:"
          ? requestPlain(url, options, resolve)
          : requestSecure(url, { ...options, ca: this.#ca }, resolve);
      request.on("error", reject);
      request.end(typeof body === "string" || body === undefined ? body : JSON.stringify(body));
    });
  }

  /** Opens the link, which has the password. @returns the answer, which leads to the page */
  async enter(): Promise<Answered> {
    const response = await this.request(`./${new URL(this.url).search}`);
    this.session = response.headers.location?.split("#session=")[1];
    return response;
  }

  async request(path: string, asked?: Asked): Promise<Answered> {
    const response = await this.open(path, asked);
    return { status: response.statusCode!, headers: response.headers, body: await text(response) };
  }

  /** @throws {Error} for another status than 200 */
  async json<Response = Record<string, unknown>>(path: string, asked?: Asked): Promise<Response> {
    const { status, body } = await this.request(path, asked);
    if (status !== 200) throw new Error(`${path}: ${status} ${body}`);
    return JSON.parse(body) as Response;
  }
}

export interface ConsoleProgram {
  readonly page: ConsoleAddress;
  /** As Ctrl-C does. */
  interrupt(): Promise<CommandResult>;
}

/** Starts it at any free port; the caller interrupts it. */
export async function startConsole(
  args: readonly string[],
  { ca, env = {} }: { ca?: Buffer; env?: Readonly<Record<string, string>> } = {},
): Promise<ConsoleProgram> {
  const [program, ...first] = ownCommand("etcdctl");
  const running = new Conversation(program, [...first, "console", "--port", "0", ...args], { env });
  await running.until(/^The console is at (\S+)\n/);
  const [, link = ""] = /^The console is at (\S+)\n/.exec(running.stdout) ?? [];
  return {
    page: new ConsoleAddress(link, ca),
    interrupt() {
      running.kill("SIGINT");
      return running.end();
    },
  };
}

export const base64 = (text: string): string => Buffer.from(text).toString("base64");
