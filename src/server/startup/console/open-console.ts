import { consoleHandler, PageFiles, pageDirectory } from "../../../console/index.ts";
import type { HttpHandler } from "../../../wire/http/index.ts";
import { MemberAnswers, type MemberConsoleDeps } from "./member-answers.ts";

/** The console at the member's client URLs. @throws {Error} without the page */
export async function openConsole(deps: MemberConsoleDeps): Promise<(gateway: HttpHandler) => HttpHandler> {
  const [files, reports] = await Promise.all([
    pageDirectory().then((directory) => PageFiles.read(directory)),
    import("../../../console/backend/reports.ts"),
  ]);
  const answersFor = (gateway: HttpHandler) => new MemberAnswers({ ...deps, gateway, reports, env: process.env });
  return (gateway) => consoleHandler({ files, answers: answersFor(gateway) });
}
