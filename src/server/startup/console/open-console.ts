import { consoleHandler, PageFiles, pageFolder } from "../../../console/index.ts";
import type { HttpHandler } from "../../../wire/http/index.ts";
import { MemberAnswers, type MemberConsoleModules } from "./member-answers.ts";

/** The console at the member's client URLs. @throws {Error} without the page */
export async function openConsole(modules: MemberConsoleModules): Promise<(gateway: HttpHandler) => HttpHandler> {
  const [files, reports] = await Promise.all([
    pageFolder().then((folder) => PageFiles.read(folder)),
    import("../../../console/backend/reports.ts"),
  ]);
  const answersFor = (gateway: HttpHandler) => new MemberAnswers({ ...modules, gateway, reports, env: process.env });
  return (gateway) => consoleHandler({ files, answers: answersFor(gateway) });
}
