// Users and roles: listing, administration and permission checks.
import { useState } from "preact/hooks";
import type { Role, User } from "../model/permissions.ts";
import { type Accounts, readAccounts } from "../model/users.ts";
import { type Action, ActionDialog } from "../ui/action-dialog.tsx";
import { useApp } from "../ui/app.ts";
import { Freshness, useLive } from "../ui/live.tsx";
import { Button, Note } from "../ui/widgets.tsx";
import {
  type AccountContext,
  deleteRole,
  deleteUser,
  disableAuth,
  revokePermission,
  revokeRole,
} from "./account-actions.ts";
import { AccountForm, type AccountFormKind, grantableRoles } from "./account-forms.tsx";
import { PermissionCheck } from "./permission-check.tsx";
import { describePermission, PermissionText } from "./permission-text.tsx";

/** The open dialog: a confirmation or a form. */
type Pending = { readonly action: Action } | { readonly form: AccountFormKind };

interface TableProps {
  readonly context: AccountContext;
  readonly onChange: (pending: Pending) => void;
}

export function AccessView() {
  const { user, host, t } = useApp();
  const accounts = useLive<Accounts>((gateway, previous) => readAccounts(gateway, { user, previous }), {
    everyMs: 5_000,
  });
  const { value } = accounts;
  const [pending, setPending] = useState<Pending>();
  const dialog = { onClose: () => setPending(undefined) };
  const context = value && { t, command: host.command, accounts: value };
  return (
    <div class="page">
      <h1>{t.accessTitle}</h1>
      <Freshness of={accounts} />
      {context !== undefined && (
        <>
          <AuthState context={context} onChange={setPending} />
          <PermissionCheck accounts={context.accounts} />
          <Users context={context} onChange={setPending} />
          <Roles context={context} onChange={setPending} />
        </>
      )}
      {pending !== undefined && "action" in pending && <ActionDialog action={pending.action} {...dialog} />}
      {pending !== undefined && "form" in pending && <AccountForm kind={pending.form} context={context!} {...dialog} />}
    </div>
  );
}

function AuthState({ context, onChange }: TableProps) {
  const { t, accounts } = context;
  if (accounts.isOwnOnly) return <Note>{t.ownAccountOnly}</Note>;
  return accounts.isAuthEnabled ? (
    <Note kind="good">
      {t.authEnabled}
      <Button onClick={() => onChange({ action: disableAuth(context) })}>{t.disableDots}</Button>
    </Note>
  ) : (
    <Note kind="warning">
      {t.authDisabled}
      <Button onClick={() => onChange({ form: { kind: "enableAuth" } })}>{t.enableDots}</Button>
    </Note>
  );
}

interface SectionProps {
  readonly title: string;
  /** This is undefined if the user may not create accounts or roles, which hides the button. */
  readonly onNew: (() => void) | undefined;
  readonly newLabel: string;
}

function SectionTitle({ title, onNew, newLabel }: SectionProps) {
  return (
    <div class="title-row">
      <h2>{title}</h2>
      {onNew !== undefined && <Button onClick={onNew}>{newLabel}</Button>}
    </div>
  );
}

function Users({ context, onChange }: TableProps) {
  const { t, accounts } = context;
  const { users, isOwnOnly } = accounts;
  const onNew = isOwnOnly ? undefined : () => onChange({ form: { kind: "newUser" } });
  return (
    <section aria-label={t.users}>
      <SectionTitle title={t.users} onNew={onNew} newLabel={t.newUserDots} />
      {users.length === 0 && <Note>{t.noUsers}</Note>}
      {users.length > 0 && (
        <div class="scrolled">
          <table>
            <thead>
              <tr>
                <th>{t.user}</th>
                <th>{t.roles}</th>
                {!isOwnOnly && <th>{t.actions}</th>}
              </tr>
            </thead>
            <tbody>
              {users.map((user) => (
                <UserRow key={user.name} user={user} context={context} onChange={onChange} />
              ))}
            </tbody>
          </table>
        </div>
      )}
    </section>
  );
}

function UserRow({ user, context, onChange }: TableProps & { readonly user: User }) {
  const { t, accounts } = context;
  const { name, roles } = user;
  return (
    <tr>
      <th scope="row">{name}</th>
      <td>
        {roles.length === 0 && <span class="faint">{t.noRoles}</span>}
        <ul class="plain">
          {roles.map((role) => (
            <li key={role} class="granted">
              <span>{role}</span>
              {!accounts.isOwnOnly && (
                <RevokeButton
                  label={t.revokeRoleTitle(role, name)}
                  onClick={() => onChange({ action: revokeRole({ user: name, role }, context) })}
                />
              )}
            </li>
          ))}
        </ul>
      </td>
      {!accounts.isOwnOnly && (
        <td class="row-actions">
          {grantableRoles(user, accounts).length > 0 && (
            <Button kind="quiet" onClick={() => onChange({ form: { kind: "grantRole", user } })}>
              {t.grantRoleDots}
            </Button>
          )}
          <Button kind="quiet" onClick={() => onChange({ form: { kind: "setPassword", user } })}>
            {t.setPasswordDots}
          </Button>
          <Button kind="quiet" onClick={() => onChange({ action: deleteUser(name, context) })}>
            {t.deleteDots}
          </Button>
        </td>
      )}
    </tr>
  );
}

function RevokeButton({ label, onClick }: { readonly label: string; readonly onClick: () => void }) {
  return (
    <Button kind="quiet" label={label} onClick={onClick}>
      ✕
    </Button>
  );
}

function Roles({ context, onChange }: TableProps) {
  const { t, accounts } = context;
  const { roles, isOwnOnly } = accounts;
  const onNew = isOwnOnly ? undefined : () => onChange({ form: { kind: "newRole" } });
  return (
    <section aria-label={t.roles}>
      <SectionTitle title={t.roles} onNew={onNew} newLabel={t.newRoleDots} />
      {roles.length === 0 && <Note>{t.noRolesYet}</Note>}
      {roles.length > 0 && (
        <div class="scrolled">
          <table>
            <thead>
              <tr>
                <th>{t.role}</th>
                <th>{t.permissions}</th>
                {!isOwnOnly && <th>{t.actions}</th>}
              </tr>
            </thead>
            <tbody>
              {roles.map((role) => (
                <RoleRow key={role.name} role={role} context={context} onChange={onChange} />
              ))}
            </tbody>
          </table>
        </div>
      )}
    </section>
  );
}

function RoleRow({ role, context, onChange }: TableProps & { readonly role: Role }) {
  const { t, accounts } = context;
  const { name, permissions } = role;
  return (
    <tr>
      <th scope="row">{name}</th>
      <td>
        <ul class="plain">
          {name === "root" && <li>{t.rootMay}</li>}
          {(name === "root" ? [] : permissions).map((permission, at) => (
            <li key={at} class="granted">
              <PermissionText permission={permission} />
              {!accounts.isOwnOnly && (
                <RevokeButton
                  label={t.revokePermissionTitle(name, describePermission(t, permission))}
                  onClick={() => onChange({ action: revokePermission({ role: name, permission }, context) })}
                />
              )}
            </li>
          ))}
        </ul>
      </td>
      {!accounts.isOwnOnly && (
        <td class="row-actions">
          {name !== "root" && (
            <Button kind="quiet" onClick={() => onChange({ form: { kind: "grantPermission", role } })}>
              {t.grantPermissionDots}
            </Button>
          )}
          <Button kind="quiet" onClick={() => onChange({ action: deleteRole(name, context) })}>
            {t.deleteDots}
          </Button>
        </td>
      )}
    </tr>
  );
}
