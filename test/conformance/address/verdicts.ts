// What Go with upstream's packages, and the appliance, answer. Each line is `question => verdict`.

import { join } from "node:path";
import {
  canonicalHost,
  formatHostPort,
  isLoopback,
  isSameUrlList,
  isWildcard,
  parseHostPort,
  parseIp,
  parseUrl,
} from "../../../src/platform/address/index.ts";
import { runWithUpstreamGo } from "../upstream-go.ts";
import { generateQuestions } from "./questions.ts";

export function askGo(questions: readonly string[]): string {
  return runWithUpstreamGo(join(import.meta.dirname, "go-verdicts"), questions.join("\n"));
}

export function askAppliance(questions: readonly string[]): string {
  return questions.map((question) => `${question} => ${answer(question.split(" ")) ?? "invalid"}\n`).join("");
}

function answer([kind, text = "", other = ""]: readonly string[]): string | undefined {
  if (kind === "ip") return parseIp(text) && `${canonicalHost(text)} ${isLoopback(text)} ${isWildcard(text)}`;
  if (kind === "same") return String(isSameUrlList(text.split(","), other.split(",")));
  if (kind === "split") {
    const address = parseHostPort(text);
    return address && formatHostPort(address.host, address.port);
  }
  const url = parseUrl(text);
  return url.kind === "tcp" ? `${url.href} ${formatHostPort(url.host, url.port)}` : undefined;
}

export const addressRecordingFile = join(import.meta.dirname, "testdata/go-verdicts.txt");

export const recordedQuestions = () => generateQuestions(1, 200);

export const recordAddressVerdicts = async () => askGo(await recordedQuestions());
