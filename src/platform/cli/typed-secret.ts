const interruptKey = "\u0003";
/** Enter and Ctrl-D end the input. */
const endKeys = ["\r", "\n", "\u0004"];
const eraseKeys = ["\u007f", "\b"];

/**
 * Text typed at a terminal without echo, up to Enter. A chunk may contain several keys, for example pasted text, or
 * half a character.
 */
export class TypedSecret {
  readonly #decoder = new TextDecoder("utf-8", { ignoreBOM: true });
  readonly #characters: string[] = [];

  get text(): string {
    return this.#characters.join("");
  }

  /** Adds the next chunk; anything after Enter is ignored. */
  add(piece: Uint8Array): "more" | "done" | "interrupted" {
    for (const character of this.#decoder.decode(piece, { stream: true })) {
      if (endKeys.includes(character)) return "done";
      if (character === interruptKey) return "interrupted";
      if (eraseKeys.includes(character)) this.#characters.pop();
      else this.#characters.push(character);
    }
    return "more";
  }
}
