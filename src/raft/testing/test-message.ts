import { type Message, MessageType } from "../types.ts";

const plain: Message = {
  type: MessageType.heartbeat,
  to: 2n,
  from: 1n,
  term: 1,
  logTerm: 0,
  index: 0,
  entries: [],
  commit: 0,
  snapshot: undefined,
  reject: false,
  rejectHint: 0,
  context: undefined,
};

/** An empty heartbeat from member 1 to member 2 in term 1, with `fields` changed. */
export function testMessage(fields: Partial<Message>): Message {
  return { ...plain, ...fields };
}
