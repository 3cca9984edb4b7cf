import { type ByteText, keyAfter } from "../model/bytes.ts";
import { showBytes } from "../model/escapes.ts";
import type { KeyRange } from "../model/kv.ts";
import { classifyRange, type Permission } from "../model/permissions.ts";
import type { Texts } from "../texts/english.ts";
import { useApp } from "../ui/app.ts";

function describeRange(t: Texts, range: KeyRange): string {
  const { key, end } = range;
  const extent = classifyRange(range);
  const shown = showBytes(key || ("\0" as ByteText));
  if (extent === "between" && end === keyAfter(key)) return shown;
  const texts = {
    key: () => shown,
    prefix: () => `${shown}…`,
    from: () => t.rangeFrom(shown),
    between: () => t.rangeBetween(shown, showBytes(end!)),
    everything: () => t.everyKey,
  };
  return texts[extent]();
}

function accessName(t: Texts, { access }: Permission): string {
  return { read: t.read, write: t.write, readwrite: t.readAndWrite }[access];
}

/** Such as "read /team/…". */
export function describePermission(t: Texts, permission: Permission): string {
  return `${accessName(t, permission)} ${describeRange(t, permission.range)}`;
}

export function PermissionText({ permission }: { readonly permission: Permission }) {
  const { t } = useApp();
  const isKey = ["key", "prefix"].includes(classifyRange(permission.range));
  return (
    <span>
      {accessName(t, permission)} <span class={isKey ? "code" : ""}>{describeRange(t, permission.range)}</span>
    </span>
  );
}
