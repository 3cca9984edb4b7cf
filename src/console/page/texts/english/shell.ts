import { keys } from "./counts.ts";

export const shell = {
  // App shell
  views: {
    label: "Views",
    keys: "Keys",
    changes: "Changes",
    leases: "Leases and locks",
    access: "Users",
    cluster: "Cluster",
  },
  themes: { auto: "System theme", light: "Light", dark: "Dark" },
  colours: "Theme",
  connectionLost: "Connection lost. Reconnecting automatically; your unsaved edits are kept.",
  clusterUnavailable: "The cluster does not respond, or has no leader. What you see may be out of date.",
  outOfDate: (time: string) => `Out of date: this is the state of ${time}.`,
  errorNoResponse: "No response from the cluster. The page keeps trying.",
  errorLoginRequired: "This requires a login.",
  loading: "Loading …",
  refresh: "Refresh",
  tryAgain: "Try again",
  close: "Close",
  cancel: "Cancel",
  stop: "Stop",
  undo: "Undo",
  undone: "The change was undone.",
  undoFailed: "Undo failed. The previous value is still in the key's history.",
  undoTooLate: "Cannot undo: the key has been modified since.",
  copyText: "Copy to clipboard",
  sameCommand: "Equivalent command",
  noCommand: "These names or keys cannot be passed to etcdctl on the command line.",
  errorUnreachable:
    "No response from the server. Check whether the change was applied before you retry; your edits are kept.",
  errorDenied: "Permission denied. See “Users” for your permissions.",
  errorVisitor: "The console password is required again. Copy your unsaved edits, then reload the page.",
  errorRejected: (reason: string) => `Request failed: ${reason}`,

  // Login
  logIn: "Log in",
  logOut: "Log out",
  logOutDiscards: (count: number, shown: string) => `Logging out discards your unsaved edits of ${keys(count, shown)}.`,
  discardAndLogOut: "Discard and log out",
  logInHint: "This cluster requires authentication. Log in with your etcd user name and password.",
  userName: "Name",
  password: "Password",
};
