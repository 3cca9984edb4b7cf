// Messages with a list of a million items. Concatenated encoded messages form one message: their repeated fields are
// joined. So a long list can be encoded, sent and read in parts, with the event loop free in between.
import type { Codec } from "./codec.ts";
import { Reader, type UnknownRuns } from "./reader.ts";

/** Items per part: a few tenths of a millisecond of work. */
const partItems = 1_000;

/**
 * Encodes a list in parts. `message` builds a message that holds only the given items. `pause` yields to other work.
 */
export async function encodeInParts<Item, Message>(
  codec: Pick<Codec<Message>, "encode">,
  items: readonly Item[],
  { message, pause }: { message(some: readonly Item[]): Message; pause(): Promise<void> },
): Promise<Buffer[]> {
  const parts: Buffer[] = [];
  for (let at = 0; at < items.length; at += partItems) {
    if (at > 0) await pause();
    parts.push(codec.encode(message(items.slice(at, at + partItems))));
  }
  return parts;
}

/**
 * Decodes `bytes` as several messages with `partItems` fields each.
 * @throws {ProtobufError} if the bytes are not such a message
 */
export async function decodeInParts<Message>(
  codec: Pick<Codec<Message>, "name" | "decode">,
  bytes: Buffer,
  { take, pause }: { take(part: Message): void; pause(): Promise<void> },
): Promise<void> {
  const anyMessage = { name: codec.name, fields: [] };
  const reader = new Reader(bytes);
  while (reader.at < bytes.length) {
    const start = reader.at;
    let runs: UnknownRuns | undefined;
    for (let n = 0; n < partItems && reader.at < bytes.length; n++) {
      runs = reader.skip(reader.tag(codec.name), runs, anyMessage);
    }
    take(codec.decode(bytes, start, reader.at));
    if (reader.at < bytes.length) await pause();
  }
}
