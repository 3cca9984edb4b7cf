/** The token that all calls share, and the prompt for a new one. */
export class Login {
  token: string | undefined;
  readonly #prompt: () => Promise<string | undefined>;
  #prompting: Promise<boolean> | undefined;
  #wasDeclined = false;

  /** @param prompt resolves to a token, or to undefined if the user cancels */
  constructor(token: string | undefined, prompt: () => Promise<string | undefined>) {
    this.token = token;
    this.#prompt = prompt;
  }

  /**
   * Prompts for a login, once for all concurrent callers. After the user has cancelled, only an action of the user
   * prompts again.
   * @returns whether there is a new token
   */
  renew({ isAutomatic }: { readonly isAutomatic: boolean }): Promise<boolean> {
    if (isAutomatic && this.#wasDeclined && this.#prompting === undefined) return Promise.resolve(false);
    this.#prompting ??= this.#prompt().then((token) => {
      this.#prompting = undefined;
      this.#wasDeclined = token === undefined;
      this.token = token ?? this.token;
      return token !== undefined;
    });
    return this.#prompting;
  }
}
