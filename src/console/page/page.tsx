// The app shell: navigation, language, theme, login, connection status and notifications.
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import type { ConsoleHealth, ConsoleHost } from "../contract.ts";
import { AccessView } from "./access/access-view.tsx";
import { ChangesView } from "./changes/changes-view.tsx";
import { ClusterView } from "./cluster/cluster-view.tsx";
import { KeysView } from "./keys/keys-view.tsx";
import { LeasesView } from "./leases/leases-view.tsx";
import { Gateway, RejectedError } from "./model/gateway.ts";
import { quoted } from "./model/shell.ts";
import { findSession } from "./session.ts";
import { chinese } from "./texts/chinese.ts";
import { english } from "./texts/english.ts";
import { formatterFor } from "./texts/formatter.ts";
import { type App, AppContext, type Notice, useApp, useLoad, useRefresh, useStored } from "./ui/app.ts";
import { LoginDialog } from "./ui/login-dialog.tsx";
import { formatRoute, type Route, useRoute, views } from "./ui/route.ts";
import { Button, describeError } from "./ui/widgets.tsx";

const languages = { en: english, zh: chinese } as const;
type Language = keyof typeof languages;
const themes = ["auto", "light", "dark"] as const;

/** A login lasts until the browser tab is closed. */
const tokenId = "etcd-console-token";
const userId = "etcd-console-user";

interface PendingLogin {
  readonly finish: (token: string | undefined) => void;
}

function useSession() {
  const [login, setLogin] = useState<PendingLogin>();
  const [user, setUser] = useState(sessionStorage.getItem(userId) ?? undefined);
  const [epoch, setEpoch] = useState(0);
  const [disconnectReason, setDisconnectReason] = useState<string>();
  const gateway = useMemo(
    () =>
      new Gateway({
        page: new URL(".", location.href).href,
        fetch: (input, init) => fetch(input, init),
        findSession,
        token: sessionStorage.getItem(tokenId) ?? undefined,
        promptForLogin: () =>
          new Promise((resolve) => {
            const finish = (token: string | undefined) => {
              setLogin(undefined);
              resolve(token);
            };
            setLogin({ finish });
          }),
      }),
    [],
  );
  useEffect(() => {
    let wasLost = false;
    return gateway.onChange(() => {
      const isLost = gateway.disconnectReason !== undefined;
      setDisconnectReason(gateway.disconnectReason);
      if (wasLost && !isLost) setEpoch((epoch) => epoch + 1);
      wasLost = isLost;
    });
  }, [gateway]);
  const changeUser = (name: string | undefined, token: string | undefined) => {
    for (const [id, value] of [
      [userId, name],
      [tokenId, token],
    ] as const) {
      if (value === undefined) sessionStorage.removeItem(id);
      else sessionStorage.setItem(id, value);
    }
    gateway.setToken(token);
    if (name !== user) setEpoch((epoch) => epoch + 1);
    setUser(name);
  };
  const logIn = async (name: string, password: string) => {
    const response = await gateway.authenticate(name, password);
    changeUser(name, response);
    login?.finish(response);
  };
  return { gateway, login, logIn, changeUser, user, epoch, disconnectReason };
}

function useHost(gateway: Gateway, epoch: number) {
  const [host, setHost] = useState<ConsoleHost>();
  const [error, setError] = useState<unknown>();
  useEffect(() => {
    gateway.callHost<ConsoleHost>("host").then(setHost, (error: unknown) => {
      // A page that has lost its session later may have unsaved text, so it stays.
      if (epoch === 0 && error instanceof RejectedError && error.isVisitorUnknown) location.replace("login");
      else setError(error);
    });
  }, [gateway, epoch]);
  return { host, error };
}

function preferredLanguage(): Language {
  return navigator.language.startsWith("zh") ? "zh" : "en";
}

export function Page() {
  const session = useSession();
  const { gateway, user, epoch } = session;
  const { host, error } = useHost(gateway, epoch);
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
  const app: App = { gateway, host: known, user: user ?? known.user, epoch, t, format, notify };
  return (
    <AppContext.Provider value={app}>
      <Header
        language={language}
        onLanguage={setLanguage}
        theme={theme}
        onTheme={setTheme}
        onLogOut={user === undefined ? undefined : () => session.changeUser(undefined, undefined)}
      />
      <Connection reason={session.disconnectReason} />
      <main>
        {host === undefined ? (
          <p class="pad faint">{error === undefined ? t.loading : describeError(app, error)}</p>
        ) : (
          // Remount when the user changes, as permissions differ.
          <CurrentView key={app.user} />
        )}
      </main>
      <Notices notices={notices} onDismiss={dismiss} />
      {session.login !== undefined && (
        <LoginDialog logIn={session.logIn} onClose={() => session.login?.finish(undefined)} />
      )}
    </AppContext.Provider>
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
      return <KeysView target={target} />;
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
  readonly onLogOut: (() => void) | undefined;
}

function Header({ language, onLanguage, theme, onTheme, onLogOut }: HeaderProps) {
  const { t, user } = useApp();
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
        <ClusterHealth />
        {user === undefined ? <span class="faint nowrap">{t.noLogin}</span> : <span class="user">{user}</span>}
        {onLogOut !== undefined && (
          <Button kind="quiet" onClick={onLogOut}>
            {t.logOut}
          </Button>
        )}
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

function ClusterHealth() {
  const { gateway, t } = useApp();
  const { value, error, reload } = useLoad(
    (signal) => gateway.callHost<ConsoleHealth>("health", undefined, { signal }),
    [],
  );
  useRefresh(reload, 10_000);
  if (value === undefined) return null;
  const state = error === undefined ? value.state : "unhealthy";
  return (
    <span class="health nowrap">
      <span class="code faint" title={t.clusterId}>
        {value.clusterId}
      </span>{" "}
      <span class={state === "healthy" ? "badge" : "badge bad"}>{t.healthStates[state]}</span>
    </span>
  );
}

function Connection({ reason }: { readonly reason: string | undefined }) {
  const { t } = useApp();
  return (
    <div class="connection" role="alert">
      {reason !== undefined && (
        <p>
          {t.connectionLost} {reason}
        </p>
      )}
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
