/** Go's error text for each problem. Operators know these texts from upstream's tools. */
const goTexts = {
  malformed: "malformed certificate",
  "unsupported-key": "unsupported public key",
  "unhandled-extension": "unhandled critical extension",
  validity: "certificate has expired or is not yet valid",
  "host-name": "certificate is not valid for the host",
  "unknown-ca": "certificate signed by unknown authority",
  algorithm: "cannot verify signature",
  "not-a-ca": "certificate is not authorized to sign other certificates",
  "path-length": "too many intermediates for path length constraint",
  "too-many-issuers": "signature check attempts limit reached while verifying certificate chain",
  policy: "no valid chains built",
  usage: "certificate specifies an incompatible key usage",
  "name-constraint": "a root or intermediate certificate is not authorized to sign for this name",
} as const;

export type CertificateProblem = keyof typeof goTexts;

/** The remote side is rejected. The message names the certificate at fault, and its file if it is local. */
export class CertificateError extends Error {
  override readonly name = "CertificateError";
  readonly problem: CertificateProblem;
  /** The message for the command-line tools. It begins with the text that Go has for the problem. */
  readonly goMessage: string;

  constructor(problem: CertificateProblem, message: string, goText = `${goTexts[problem]}: ${message}`) {
    super(message);
    this.problem = problem;
    this.goMessage = `x509: ${goText}`;
  }
}
