// What the page's host knows beyond the API: findings, proxies, certificates and backups.
import type { ComponentChildren } from "preact";
import type {
  ConsoleBackups,
  ConsoleCertificates,
  ConsoleFinding,
  ConsoleFindings,
  ConsoleProxies,
  ConsoleQuery,
} from "../../contract.ts";
import { groupFindings } from "../model/group-findings.ts";
import { isDenied } from "../model/users.ts";
import { useApp } from "../ui/app.ts";
import { Freshness, type Live, useLive } from "../ui/live.tsx";
import { Button, Note } from "../ui/widgets.tsx";

/** A report may state an absence only from this value. */
function currentValue<T>({ value, staleSince }: Live<T>): T | undefined {
  return staleSince === undefined ? value : undefined;
}

interface ReportProps {
  readonly title: string;
  readonly query: ConsoleQuery;
  readonly loaded: Live<unknown>;
  readonly children: ComponentChildren;
}

function Report({ title, query, loaded, children }: ReportProps) {
  const { t, host } = useApp();
  const reason = isDenied(loaded.error) ? t.reportNeedsRoot : host.unanswered[query];
  return (
    <section aria-label={title}>
      <div class="title-row">
        <h2>{title}</h2>
        {reason === undefined && (
          <Button kind="quiet" onClick={loaded.reload} label={t.refresh}>
            ↻
          </Button>
        )}
      </div>
      {reason === undefined ? <Freshness of={loaded} /> : <p class="faint">{reason}</p>}
      {children}
    </section>
  );
}

/** A change of the cluster's health refreshes every report at once, so these intervals can be long. */
const intervalsMs = { proxies: 10_000, doctor: 30_000, backups: 30_000, certificates: 60_000 } as const;

function useReport<T>(query: keyof typeof intervalsMs, request?: object): Live<T | undefined> {
  const { host } = useApp();
  return useLive<T | undefined>(
    async (gateway) => (host.unanswered[query] === undefined ? gateway.callHost<T>(query, request) : undefined),
    { everyMs: intervalsMs[query] },
  );
}

const findingKinds = { fine: "good", note: "plain", warning: "warning", problem: "bad" } as const;

function needsAttention({ severity }: ConsoleFinding): boolean {
  return severity !== "fine";
}

export function Findings() {
  const { t, format } = useApp();
  const loaded = useReport<ConsoleFindings>("doctor", {});
  const findings = (loaded.value?.findings ?? []).map((finding) => t.finding(finding, format));
  const current = currentValue(loaded);
  const fine = current === undefined ? [] : findings.filter((finding) => !needsAttention(finding));
  return (
    <Report title={t.findings} query="doctor" loaded={loaded}>
      {current?.hasCheckedBackups && !findings.some(needsAttention) && <Note kind="good">{t.allWell}</Note>}
      {current?.hasCheckedBackups === false && <p class="faint">{t.backupsUnchecked}</p>}
      <ul class="plain">
        {groupFindings(findings.filter(needsAttention)).map(({ severity, lines, remedy }, at) => (
          <li key={at}>
            <Note kind={findingKinds[severity]}>
              <div>
                {lines.map(({ abouts, text }, line) => (
                  <div key={text}>
                    {line === 0 && <b>{t.severities[severity]} </b>}
                    {abouts.join(", ")}: {text}
                  </div>
                ))}
                {remedy !== undefined && <small>{remedy}</small>}
              </div>
            </Note>
          </li>
        ))}
      </ul>
      {fine.length > 0 && (
        <details>
          <summary>{t.fineChecks(fine.length, format.number(fine.length))}</summary>
          <ul class="fine">
            {groupFindings(fine)
              .flatMap(({ lines }) => lines)
              .map(({ abouts, text }, at) => (
                <li key={at}>
                  {abouts.join(", ")}: {text}
                </li>
              ))}
          </ul>
        </details>
      )}
    </Report>
  );
}

const proxiesShown = 200;

/** Those without a connection come first, as a fleet may have thousands. */
export function Proxies() {
  const { t, format } = useApp();
  const loaded = useReport<ConsoleProxies>("proxies");
  const { proxies = [], unreported = [] } = loaded.value ?? {};
  const shown = [...proxies].sort((a, b) => Number(a.isConnected) - Number(b.isConnected)).slice(0, proxiesShown);
  return (
    <Report title={t.proxies} query="proxies" loaded={loaded}>
      {currentValue(loaded) && proxies.length === 0 && unreported.length === 0 && <p class="faint">{t.noProxies}</p>}
      {proxies.length > 0 && (
        <div class="scrolled">
          <table class="nowrap">
            <thead>
              <tr>
                <th>{t.proxy}</th>
                <th>{t.state}</th>
                <th>{t.version}</th>
                <th>{t.hostUser}</th>
                <th>{t.certificateUntil}</th>
              </tr>
            </thead>
            <tbody>
              {shown.map(({ name, address, isConnected, lastContact, version, hostUser, certificateEnd }) => (
                <tr key={name}>
                  <th scope="row">
                    {name}
                    <small class="code">{address}</small>
                  </th>
                  <td>
                    <span class={isConnected ? "badge" : "badge bad"}>{isConnected ? t.proxyConnected : t.away}</span>
                    {!isConnected && lastContact && <small>{format.ago(new Date(lastContact), new Date())}</small>}
                  </td>
                  <td>{version}</td>
                  <td>{hostUser}</td>
                  <td>{certificateEnd && format.time(new Date(certificateEnd))}</td>
                </tr>
              ))}
            </tbody>
          </table>
        </div>
      )}
      {proxies.length > shown.length && <p class="small faint">{t.moreProxies(format.number(proxies.length))}</p>}
      {unreported.length > 0 && <p class="small faint">{t.proxiesUnreported(unreported.join(", "))}</p>}
    </Report>
  );
}

/** A certificate is highlighted this many days before it expires, which leaves time to renew it. */
const daysWarned = 30;

export function Certificates() {
  const { t, format, host } = useApp();
  const loaded = useReport<ConsoleCertificates>("certificates");
  const { certificates = [], failures = [] } = loaded.value ?? {};
  return (
    <Report title={t.certificates} query="certificates" loaded={loaded}>
      {currentValue(loaded) && certificates.length === 0 && failures.length === 0 && (
        <p class="faint">{t.noCertificates[host.servedBy]}</p>
      )}
      {certificates.length > 0 && (
        <table>
          <thead>
            <tr>
              <th>{t.certificateOf}</th>
              <th class="number">{t.daysLeft}</th>
            </tr>
          </thead>
          <tbody>
            {certificates.map(({ holder, kind, hosts, end, daysLeft, isRevoked }, at) => (
              <tr key={at}>
                <td>
                  {holder} <span class="faint">{t.certificateKinds[kind]}</span>
                  <small>{hosts.join(", ")}</small>
                </td>
                <td class={`number ${daysLeft < daysWarned ? "bad-text" : ""}`}>
                  {isRevoked ? t.isRevoked : format.number(daysLeft)}
                  <small>{format.time(new Date(end))}</small>
                </td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
      {failures.map((failure) => (
        <Note key={failure} kind="warning">
          {failure}
        </Note>
      ))}
    </Report>
  );
}

export function Backups() {
  const { t, format } = useApp();
  const loaded = useReport<ConsoleBackups>("backups");
  const { backups = [], count = 0, place = "", setting = "" } = loaded.value ?? {};
  return (
    <Report title={t.backups} query="backups" loaded={loaded}>
      {currentValue(loaded) && count === 0 && (
        <p class="faint">
          {t.noBackups(place)} {t.backupAdvice(setting)}
        </p>
      )}
      {count > 0 && (
        <p class="small faint">
          {t.backupsIn} <span class="code">{place}</span>
        </p>
      )}
      {backups.length > 0 && (
        <table>
          <thead>
            <tr>
              <th>{t.taken}</th>
              <th>{t.state}</th>
              <th class="number">{t.revision}</th>
              <th class="number">{t.size}</th>
            </tr>
          </thead>
          <tbody>
            {backups.map(({ name, takenAt, bytes, revision, verification }) => (
              <tr key={name}>
                <td>
                  {format.ago(new Date(takenAt), new Date())}
                  <small class="code">{name}</small>
                </td>
                <td>
                  {verification === "verified" ? (
                    <span class="badge">{t.verified}</span>
                  ) : (
                    <>
                      <span class="badge bad">{t.notVerified}</span>
                      <small>{t.backupDoubts[verification]}</small>
                    </>
                  )}
                </td>
                <td class="number">{revision !== undefined && format.number(BigInt(revision))}</td>
                <td class="number">{format.bytes(bytes)}</td>
              </tr>
            ))}
          </tbody>
        </table>
      )}
      {count > backups.length && <p class="small faint">{t.moreBackups(format.number(count))}</p>}
    </Report>
  );
}
