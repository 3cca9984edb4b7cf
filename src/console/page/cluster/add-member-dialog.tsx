import { useState } from "preact/hooks";
import { listMemberSettings } from "../../../admin/cluster/member-settings.ts";
import type { Gateway } from "../model/gateway.ts";
import { quoted } from "../model/shell.ts";
import { type Action, ActionDialog } from "../ui/action-dialog.tsx";
import { useApp } from "../ui/app.ts";
import { Button, Check, CopyButton, Dialog, Field, Note } from "../ui/widgets.tsx";
import { type ActionContext, warnOfSilentVoters } from "./actions.ts";

interface AddMemberDialogProps {
  readonly context: ActionContext;
  readonly onClose: () => void;
}

interface NewMember {
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly isLearner: boolean;
}

interface JsonMember {
  readonly ID: string;
  readonly name?: string;
  readonly peerURLs: readonly string[];
}

/** Returns the settings to start the member with. */
async function addMember(gateway: Gateway, { name, peerUrls, isLearner }: NewMember): Promise<string> {
  const request = { peerURLs: peerUrls, isLearner };
  const added = await gateway.call<{ member: JsonMember; members: JsonMember[] }>("cluster/member/add", request);
  const members = added.members.map((one) => ({
    name: one.ID === added.member.ID ? name : (one.name ?? ""),
    peerUrls: one.peerURLs,
  }));
  const settings = listMemberSettings({ name, peerUrls }, members);
  return settings.map(([variable, value]) => `${variable}=${JSON.stringify(value)}`).join("\n");
}

/** The server accepts any port, but a member could not listen on it. */
function isPeerUrl(url: string): boolean {
  return /^https?:\/\/[^/?#@]+:[1-9]\d*$/.test(url) && URL.canParse(url);
}

export function AddMemberDialog({ context, onClose }: AddMemberDialogProps) {
  const { t } = useApp();
  const [typedName, setName] = useState("");
  const [urls, setUrls] = useState("");
  const [isLearner, setLearner] = useState(true);
  const [settings, setSettings] = useState<string>();
  if (settings !== undefined) return <SettingsDialog settings={settings} onClose={onClose} />;
  const name = typedName.trim();
  const peerUrls = urls.split(/[\s,]+/).filter((url) => url !== "");
  // The server learns the name only when the member starts, which these names would prevent.
  const isTaken = name !== "" && context.members.some((member) => member.name === name);
  const nameError = isTaken ? t.memberNameTaken : /[,=]/.test(name) ? t.invalidMemberName : undefined;
  const urlError = peerUrls.every(isPeerUrl) ? undefined : t.invalidUrl;
  const flags = `--peer-urls=${quoted(peerUrls.join(","))}${isLearner ? " --learner" : ""}`;
  const action: Action = {
    title: t.addMember,
    explanation: t.addMemberHint,
    warning: warnOfSilentVoters(context) ?? (isLearner ? undefined : t.addVoterWarning),
    label: t.add,
    command: `${context.command} member add ${quoted(name || "NAME")} ${flags}`,
    isDangerous: false,
    run: async (gateway) => setSettings(await addMember(gateway, { name, peerUrls, isLearner })),
  };
  const isReady = name !== "" && peerUrls.length > 0 && (nameError ?? urlError) === undefined;
  return (
    <ActionDialog action={action} onClose={onClose} onDone={() => {}} isReady={isReady}>
      <Field label={t.memberName} value={typedName} onInput={setName} error={nameError} hasFocus />
      <Field
        label={t.peerUrls}
        value={urls}
        onInput={setUrls}
        placeholder="https://10.0.0.4:2380"
        error={urlError}
        isCode
      />
      <Check label={t.asLearner} isOn={isLearner} onChange={setLearner} />
    </ActionDialog>
  );
}

function SettingsDialog({ settings, onClose }: { readonly settings: string; readonly onClose: () => void }) {
  const { t } = useApp();
  return (
    <Dialog title={t.addMember} onClose={onClose} isWide>
      <Note kind="good">{t.memberAdded}</Note>
      <figure class="command">
        <figcaption>{t.memberSettings}</figcaption>
        <div>
          <code>{settings}</code>
          <CopyButton text={`${settings}\n`} />
        </div>
      </figure>
      <footer>
        <Button onClick={onClose}>{t.close}</Button>
      </footer>
    </Dialog>
  );
}
