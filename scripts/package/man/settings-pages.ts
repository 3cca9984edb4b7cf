// etcd(8) and etcd.conf(5), from the table of settings.
import { formatNotes } from "../../../src/platform/config/help.ts";
import { type Group, groups, toVariableName } from "../../../src/platform/config/table/setting.ts";
import {
  findRow,
  flagsOf,
  ignoredFlags,
  type SettingName,
  settingNames,
} from "../../../src/platform/config/table/settings-table.ts";
import { bold, italic, item, page, paragraph, section, subsection, verbatim } from "./roff.ts";

export interface PageDate {
  /** YYYY-MM-DD */
  readonly date: string;
  readonly source: string;
}

function formatGroups(itemOf: (name: SettingName) => string): string {
  const parts = (Object.keys(groups) as Group[]).map((group) => {
    const items = settingNames.filter((name) => findRow(name).group === group).map(itemOf);
    return items.join("") === "" ? "" : subsection(groups[group]) + items.join("");
  });
  return parts.join("");
}

function flagItem(name: SettingName): string {
  const row = findRow(name);
  const value = row.kind.isSwitch === true ? "" : `=${italic(row.kind.name)}`;
  const also = flagsOf(name)
    .slice(1)
    .map((flag) => `--${flag}`);
  const notes = [
    `${formatNotes(row)}.`,
    ...(row.default === "" ? [] : [`Default: ${row.default}.`]),
    ...(row.environment === false ? [] : [`Variable: ${toVariableName(row.flag)}.`]),
    ...(also.length === 0 ? [] : [`Also: ${also.join(", ")}.`]),
  ];
  return item(bold(`--${row.flag}`) + value, notes.join(" "));
}

function variableItem(name: SettingName): string {
  const row = findRow(name);
  if (row.environment === false) return "";
  const fallback = row.default === "" ? "" : ` Default: ${row.default}.`;
  return item(`${bold(toVariableName(row.flag))}=${italic(row.kind.name)}`, `${formatNotes(row)}.${fallback}`);
}

export function etcdPage(dated: PageDate): string {
  const body = [
    section("Synopsis"),
    `${bold("etcd")} [${italic("flags")}]\n`,
    section("Description"),
    paragraph(
      "etcd starts a member of a key-value store, on one machine or replicated over several. It is wire-compatible with upstream etcd for clients and other members. A write is acknowledged once a majority has it on disk.",
    ),
    paragraph(
      "Under systemd it is the service etcd.service, with settings in /etc/etcd/etcd.conf; additional members on one machine are etcd@NAME.service with /etc/etcd/NAME.conf. Installing the package starts no service and opens no port. By default a member listens on localhost only.",
    ),
    section("Flags"),
    paragraph(
      "A flag has one dash or two, and overrides the configuration file, which overrides the environment variable of the same setting. A boolean flag is set by its name alone or with =true or =false. Durations are written as 300ms, 5s or 1h30m.",
    ),
    formatGroups(flagItem),
    subsection("Accepted without effect"),
    paragraph(ignoredFlags.map((flag) => `--${flag}`).join(", ")),
    section("Signals"),
    item(
      bold("SIGTERM, SIGINT"),
      "The member transfers leadership, closes its WAL and backend, and exits. A second signal terminates it immediately, without losing data.",
    ),
    item(bold("SIGHUP"), "Reloads certificates, keys and CRLs. They are also reloaded whenever their files change."),
    section("Files"),
    item(
      italic("/etc/etcd/etcd.conf, /etc/default/etcd"),
      "Settings of the service; the second file is optional and overrides the first.",
    ),
    item(italic("/var/lib/etcd/default"), "The service's data directory. No other program may modify it."),
    item(
      italic("/usr/lib/etcd/import-upstream-data"),
      "Imports the data of a stopped upstream member into the service, and keeps the original.",
    ),
    item(italic("/usr/share/etcd"), "Alert rules for Prometheus, a dashboard for Grafana, and an Ansible playbook."),
    section("Upgrade and removal"),
    paragraph(
      "An upgrade restarts no service. Restart one member at a time, and the next one only when all are healthy:",
    ),
    verbatim("systemctl restart etcd\netcdctl endpoint health --cluster"),
    paragraph(
      "Removing the package keeps all data. Purging it renames /var/lib/etcd, with the date in the new name, and deletes nothing.",
    ),
    item(
      italic("/usr/share/doc/etcd-server/docs/README.md"),
      "The index of the manual. The rpm installs it in /usr/share/doc/etcd/docs.",
    ),
    section("See also"),
    `${bold("etcd.conf")}(5), ${bold("etcdctl")}(1), ${bold("etcdutl")}(1), ${bold("systemctl")}(1)\n`,
  ];
  const head = { name: "etcd", section: 8, short: "highly available key-value store", ...dated } as const;
  return page(head, body.join(""));
}

export function confPage(dated: PageDate): string {
  const body = [
    section("Synopsis"),
    `${italic("/etc/etcd/etcd.conf")}\n.br\n${italic("/etc/default/etcd")}\n.br\n${italic("/etc/etcd/NAME.conf")}\n`,
    section("Description"),
    paragraph(
      "Lines of NAME=value that follow the rules of EnvironmentFile= in systemd.exec(5): a value may be in single or double quotes, a line that begins with # is a comment, and nothing is expanded. etcd.service reads the first two files, and the second overrides the first; etcd@NAME.service reads the third. The file can also be given with --config-file. A change takes effect at the next start.",
    ),
    paragraph("etcd --check-config checks the settings without starting a member."),
    section("Settings"),
    item(
      `${bold("DAEMON_ARGS")}=${italic("flags")}`,
      "Flags for etcd, used by the systemd units only. They override variables.",
    ),
    formatGroups(variableItem),
    section("Examples"),
    paragraph("One of three members:"),
    verbatim(
      [
        "ETCD_NAME=m1",
        "ETCD_LISTEN_CLIENT_URLS=http://10.0.0.1:2379,http://127.0.0.1:2379",
        "ETCD_ADVERTISE_CLIENT_URLS=http://10.0.0.1:2379",
        "ETCD_LISTEN_PEER_URLS=http://10.0.0.1:2380",
        "ETCD_INITIAL_ADVERTISE_PEER_URLS=http://10.0.0.1:2380",
        "ETCD_INITIAL_CLUSTER=m1=http://10.0.0.1:2380,m2=http://10.0.0.2:2380,m3=http://10.0.0.3:2380",
      ].join("\n"),
    ),
    section("See also"),
    `${bold("etcd")}(8), ${bold("systemd.exec")}(5)\n`,
  ];
  const head = { name: "etcd.conf", section: 5, short: "settings of the etcd service", ...dated } as const;
  return page(head, body.join(""));
}
