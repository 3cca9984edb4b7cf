import { CodeEditor } from "../editor/code-editor.tsx";
import { type ByteText, toArray } from "../model/bytes.ts";
import { useApp } from "../ui/app.ts";
import { useLive } from "../ui/live.tsx";
import { Failure, Note } from "../ui/widgets.tsx";

/** Read-only: these objects should be changed through Kubernetes, which validates them. */
export function KubernetesValue({ value }: { readonly value: ByteText }) {
  const { t } = useApp();
  const { value: shown, error } = useLive(
    async () => {
      const { showObject } = await import("../kubernetes/show-object.ts");
      return showObject(toArray(value));
    },
    { everyMs: "once", inputs: [value] },
  );
  if (error !== undefined) return <Failure error={error} />;
  if (shown === undefined) return <p class="faint">{t.loading}</p>;
  return (
    <>
      <Note>{shown.isKnown ? t.kubernetesHint : t.kubernetesUnknown}</Note>
      <CodeEditor text={shown.yaml} language="yaml" label={t.value} isReadOnly />
    </>
  );
}
