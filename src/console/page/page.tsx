// The app shell: navigation, language, theme, login, connection status and notifications.
import type { ComponentChildren } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import type { ConsoleHealth, ConsoleHost } from "../contract.ts";
import { AccessView } from "./access/access-view.tsx";
import { Account } from "./account.tsx";
import { ChangesView } from "./changes/changes-view.tsx";
import { ClusterView } from "./cluster/cluster-view.tsx";
import { KeysView } from "./keys/keys-view.tsx";
import { WithOwnAccount } from "./keys/writable.tsx";
import { LeasesView } from "./leases/leases-view.tsx";
import { isConnectionFailure, RejectedError } from "./model/gateway.ts";
import { quoted } from "./model/shell.ts";
import { chinese } from "./texts/chinese.ts";
import { english } from "./texts/english.ts";
import { formatterFor } from "./texts/formatter.ts";
import { type App, AppContext, type Notice, useApp, useStored } from "./ui/app.ts";
import { Freshness, type Live, useLive } from "./ui/live.tsx";
import { LoginDialog } from "./ui/login-dialog.tsx";
import { formatRoute, type Route, useRoute, views } from "./ui/route.ts";
import { type Session, useSession } from "./ui/session.ts";
import { Button } from "./ui/widgets.tsx";

const languages = { en: english, zh: chinese } as const;
type Language = keyof typeof languages;
const themes = ["auto", "light", "dark"] as const;

function preferredLanguage(): Language {
  return navigator.language.startsWith("zh") ? "zh" : "en";
}

export function Page() {
  const session = useSession();
  const { gateway, live, user } = session;
  const [host, setHost] = useState<ConsoleHost>();
  const [stored, setLanguage] = useStored("language", preferredLanguage());
  const language: Language = stored === "zh" ? "zh" : "en";
  const [theme, setTheme] = useStored("theme", "auto");
  const [notices, setNotices] = useState<readonly (Notice & { readonly id: number })[]>([]);
  const nextNotice = useRef(0);
  const format = useMemo(() => formatterFor(language), [language]);
  const t = languages[language];
  useEffect(() => {
    document.documentElement.lang = language === "zh" ? "zh-Hans" : "en";
  }, [language]);
  useEffect(() => {
    document.documentElement.dataset.theme = theme;
  }, [theme]);
  const notify = (notice: Notice) => {
    const id = nextNotice.current++;
    setNotices((notices) => [...notices.slice(-2), { ...notice, id }]);
  };
  const dismiss = (id: number) => setNotices((all) => all.filter((notice) => notice.id !== id));
  const known: ConsoleHost = host === undefined ? unknownHost : asUser(host, user);
  const app: App = { gateway, live, host: known, user: user ?? known.user, t, format, notify };
  return (
    <AppContext.Provider value={app}>
      <Frame {...{ session, language, theme }} onHost={setHost} onLanguage={setLanguage} onTheme={setTheme}>
        {/* Remount at a login, as the permissions differ. */}
        {host !== undefined && <CurrentView key={app.user} />}
      </Frame>
      <Notices notices={notices} onDismiss={dismiss} />
      {session.cancelLogin !== undefined && <LoginDialog logIn={session.logIn} onClose={session.cancelLogin} />}
    </AppContext.Provider>
  );
}

interface FrameProps extends Omit<HeaderProps, "health"> {
  readonly onHost: (host: ConsoleHost) => void;
  readonly children: ComponentChildren;
}

/** Loads what all views depend on: the host and the cluster's health. */
function Frame({ onHost, children, ...header }: FrameProps) {
  const { live } = useApp();
  const host = useLive<ConsoleHost>((gateway) => gateway.callHost("host"), { everyMs: 30_000 });
  const health = useLive<ConsoleHealth>((gateway) => gateway.callHost("health"), { everyMs: 4_000 });
  useEffect(() => {
    if (host.value !== undefined) onHost(host.value);
    // A page that has lost its session later may have unsaved text, so it stays.
    else if (host.error instanceof RejectedError && host.error.isVisitorUnknown) location.replace("login");
  }, [host.value, host.error]);
  const lastState = useRef<ConsoleHealth["state"]>(undefined);
  useEffect(() => {
    if (lastState.current !== undefined) live.wake();
    lastState.current = health.value?.state;
  }, [health.value?.state]);
  return (
    <>
      <Header {...header} health={health} />
      <Banner health={health} />
      <main>
        {host.value === undefined && (
          <div class="pad">
            <Freshness of={host} />
          </div>
        )}
        {children}
      </main>
    </>
  );
}

const unknownHost: ConsoleHost = {
  servedBy: "member",
  version: "",
  needsLogin: false,
  command: "etcdctl",
  unanswered: {},
};

/** Displayed commands run as the logged-in user. */
function asUser(host: ConsoleHost, user: string | undefined): ConsoleHost {
  return user === undefined ? host : { ...host, command: `${host.command} --user=${quoted(user)}` };
}

function CurrentView() {
  const { view, target }: Route = useRoute();
  const { t } = useApp();
  useEffect(() => {
    document.title = `${t.views[view]} · etcd`;
  }, [t, view]);
  switch (view) {
    case "keys":
      return (
        <WithOwnAccount>
          <KeysView target={target} />
        </WithOwnAccount>
      );
    case "changes":
      return <ChangesView target={target} />;
    case "leases":
      return <LeasesView />;
    case "access":
      return <AccessView />;
    case "cluster":
      return <ClusterView />;
  }
}

interface HeaderProps {
  readonly language: Language;
  readonly onLanguage: (language: string) => void;
  readonly theme: string;
  readonly onTheme: (theme: string) => void;
  readonly session: Session;
  readonly health: Live<ConsoleHealth>;
}

function Header({ language, onLanguage, theme, onTheme, session, health }: HeaderProps) {
  const { t } = useApp();
  const { view } = useRoute();
  return (
    <header class="top">
      <a class="brand" href="#/keys">
        <img src="icon.svg" alt="" width={22} height={22} />
        etcd
      </a>
      <nav aria-label={t.views.label}>
        {views.map((name) => (
          <a key={name} href={formatRoute(name)} aria-current={name === view ? "page" : undefined}>
            {t.views[name]}
          </a>
        ))}
      </nav>
      <div class="settings">
        <ClusterHealth health={health} />
        <Account session={session} />
        <select aria-label={t.colours} value={theme} onChange={(event) => onTheme(event.currentTarget.value)}>
          {themes.map((name) => (
            <option key={name} value={name}>
              {t.themes[name]}
            </option>
          ))}
        </select>
        <select
          aria-label="Language / 语言"
          value={language}
          onChange={(event) => onLanguage(event.currentTarget.value)}
        >
          <option value="en">English</option>
          <option value="zh">简体中文</option>
        </select>
      </div>
    </header>
  );
}

function ClusterHealth({ health: { value, error } }: { readonly health: Live<ConsoleHealth> }) {
  const { t } = useApp();
  const state = error === undefined ? value?.state : "unavailable";
  if (state === undefined) return null;
  return (
    <span class="health nowrap">
      <span class="code faint" title={t.clusterId}>
        {value?.clusterId}
      </span>{" "}
      <span class={state === "healthy" ? "badge" : "badge bad"}>{t.healthStates[state]}</span>
    </span>
  );
}

/** It depends only on the health query, so it does not flicker while some requests succeed and others fail. */
function Banner({ health: { value, error } }: { readonly health: Live<ConsoleHealth> }) {
  const { t } = useApp();
  const text = isConnectionFailure(error) ? t.connectionLost : value?.state === "unavailable" && t.clusterUnavailable;
  return (
    <div class="connection" role="alert">
      {text && <p>{text}</p>}
    </div>
  );
}

interface NoticesProps {
  readonly notices: readonly (Notice & { readonly id: number })[];
  readonly onDismiss: (id: number) => void;
}

function Notices({ notices, onDismiss }: NoticesProps) {
  const { t } = useApp();
  return (
    <div class="notices" role="status">
      {notices.map((notice) => (
        <NoticeLine key={notice.id} notice={notice} closeLabel={t.close} onDismiss={() => onDismiss(notice.id)} />
      ))}
    </div>
  );
}

const noticeMs = 15_000;

interface NoticeLineProps {
  readonly notice: Notice;
  readonly closeLabel: string;
  readonly onDismiss: () => void;
}

function NoticeLine({ notice: { text, action }, closeLabel, onDismiss }: NoticeLineProps) {
  useEffect(() => {
    const timer = setTimeout(onDismiss, noticeMs);
    return () => clearTimeout(timer);
  }, []);
  return (
    <div class="notice">
      <span>{text}</span>
      {action !== undefined && (
        <Button
          onClick={() => {
            onDismiss();
            action.run();
          }}
        >
          {action.label}
        </Button>
      )}
      <Button kind="quiet" label={closeLabel} onClick={onDismiss}>
        ✕
      </Button>
    </div>
  );
}
