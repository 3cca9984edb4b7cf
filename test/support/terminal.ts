// Programs at a real terminal, through Python's pty module.
import { fileURLToPath } from "node:url";
import { type CommandOptions, Conversation } from "./command.ts";
import { findPython } from "./python.ts";

const driver = fileURLToPath(new URL("./terminal.py", import.meta.url));

export interface TerminalEnd {
  /** Everything that the terminal showed, including what was typed. */
  readonly screen: string;
  /** Whether it echoes what is typed. */
  readonly isShowing: boolean;
  readonly exit: number | string;
}

export class Terminal {
  readonly #conversation: Conversation;

  constructor(program: string, args: readonly string[], options: Pick<CommandOptions, "env"> = {}) {
    this.#conversation = new Conversation(findPython(), [driver, program, ...args], options);
  }

  /** Types keys. */
  type(text: string): void {
    this.#order({ text, hidden: false });
  }

  /** Types keys as soon as the terminal does not echo them. */
  typeHidden(text: string): void {
    this.#order({ text, hidden: true });
  }

  /** Resolves when the screen has shown it. @throws {Error} if it does not in time */
  async until(pattern: RegExp): Promise<void> {
    await this.#conversation.until(pattern);
  }

  async end(): Promise<TerminalEnd> {
    const { stdout, stderr, exit } = await this.#conversation.end();
    // A terminal adds carriage returns by itself.
    const screen = stdout.replaceAll("\r\n", "\n");
    return { screen, isShowing: stderr.endsWith("shows\n"), exit };
  }

  #order(order: { readonly text: string; readonly hidden: boolean }): void {
    this.#conversation.say(`${JSON.stringify(order)}\n`);
  }
}
