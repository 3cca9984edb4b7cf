export {
  type ConsoleAnswers,
  consoleHandler,
  refused,
  type Visitor,
  withoutMarkup,
} from "./backend/console-handler.ts";
export { pageDirectory } from "./backend/page-directory.ts";
export { PageFiles, pageHeaders } from "./backend/page-files.ts";
export { foreignRequest, foreignWebsocket, isKnownHost } from "./backend/same-site.ts";
export { type AskedMember, shownCertificate, shownMembers } from "./backend/shown-facts.ts";
export type * from "./contract.ts";
