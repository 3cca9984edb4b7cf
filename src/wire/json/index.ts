export { JsonError } from "./json-error.ts";
export { formatMessage } from "./message-text.ts";
export { readMessage } from "./read-message.ts";
export { ValueScanner } from "./value-scanner.ts";
export { MessageWriter, writeMessage } from "./write-message.ts";
