import { useState } from "preact/hooks";
import { type ByteText, noBytes, prefixEnd } from "../model/bytes.ts";
import { parseBytes } from "../model/escapes.ts";
import type { KeyRange } from "../model/kv.ts";
import type { Permission, Role } from "../model/permissions.ts";
import { ActionDialog } from "../ui/action-dialog.tsx";
import { Field, Select } from "../ui/widgets.tsx";
import { type AccountContext, grantPermission } from "./account-actions.ts";

type Extent = "key" | "prefix" | "between" | "everything";

const lastEnd = "\0" as ByteText;

interface Typed {
  readonly extent: Extent;
  /** Undefined if the input is invalid. */
  readonly key: ByteText | undefined;
  readonly end: ByteText | undefined;
}

/** Undefined until the input is a valid key or range. */
function toKeyRange({ extent, key, end }: Typed): KeyRange | undefined {
  if (extent === "everything") return { key: lastEnd, end: lastEnd };
  if (key === undefined || key === "") return undefined;
  if (extent === "key") return { key };
  if (extent === "prefix") return { key, end: prefixEnd(key) };
  if (end === undefined) return undefined;
  if (end === "") return { key, end: lastEnd };
  return end > key ? { key, end } : undefined;
}

function useBytes(): readonly [string, (text: string) => void, ByteText | undefined] {
  const [text, setText] = useState("");
  const parsed = parseBytes(text);
  return [text, setText, parsed.kind === "bytes" ? parsed.bytes : undefined];
}

interface GrantPermissionFormProps {
  readonly role: Role;
  readonly context: AccountContext;
  readonly onClose: () => void;
}

export function GrantPermissionForm({ role, context, ...dialog }: GrantPermissionFormProps) {
  const { t } = context;
  const [access, setAccess] = useState<Permission["access"]>("read");
  const [extent, setExtent] = useState<Extent>("prefix");
  const [keyText, setKeyText, key] = useBytes();
  const [endText, setEndText, end] = useBytes();
  const range = toKeyRange({ extent, key, end });
  const isEndEarly = !!key && !!end && end <= key;
  const endError = isEndEarly ? t.invalidRangeEnd : undefined;
  const permission = { access, range: range ?? { key: key ?? noBytes } };
  const keyLabels = { key: t.key, prefix: t.prefix, between: t.firstKey };
  return (
    <ActionDialog
      action={grantPermission({ role: role.name, permission }, context)}
      isReady={range !== undefined}
      {...dialog}
    >
      <Select
        label={t.access}
        value={access}
        onChange={setAccess}
        options={[
          ["read", t.read],
          ["write", t.write],
          ["readwrite", t.readAndWrite],
        ]}
        hasFocus
      />
      <Select
        label={t.keys}
        value={extent}
        onChange={setExtent}
        options={[
          ["prefix", t.keysWithPrefix],
          ["key", t.oneKey],
          ["between", t.keysBetween],
          ["everything", t.everyKey],
        ]}
      />
      {extent !== "everything" && (
        <Field
          label={keyLabels[extent]}
          value={keyText}
          onInput={setKeyText}
          error={key === undefined ? t.invalidEscape : undefined}
          isCode
        />
      )}
      {extent === "between" && (
        <Field
          label={t.endKey}
          value={endText}
          onInput={setEndText}
          hint={t.endKeyHint}
          error={end === undefined ? t.invalidEscape : endError}
          isCode
        />
      )}
    </ActionDialog>
  );
}
