// Goal: a cluster that has filled its quota is recovered in the console alone.
import assert from "node:assert/strict";
import { describe, test } from "node:test";
import { eventually } from "../../support/cluster/eventually.ts";
import { usePage } from "./page-test.ts";
import { callApi, putAll, startMember, toBase64 } from "./served-page.ts";

for (const kind of ["appliance", "upstream"] as const) {
  describe(kind, () => {
    const shared = usePage({ start: () => startMember(["--quota-backend-bytes=4000000"], kind) });

    test("the dialog of Disarm leads through Compact and Defragment, and writes succeed again", async () => {
      const { page, member } = shared;
      const put = (): Promise<void> => putAll(member.endpoint, [["/big", "x".repeat(200_000)]]);
      await eventually("the quota is full", () =>
        put().then(
          () => false,
          (error) => /space exceeded/.test(error.message),
        ),
      );
      await shared.open("/cluster");
      await shared.button("Disarm …").click();
      const dialog = page.getByRole("dialog");
      await dialog.getByRole("button", { name: "Compact …" }).click();
      await dialog.getByText("is lost permanently").waitFor();
      await shared.button("Compact").click();
      await dialog.getByRole("button", { name: "Defragment …" }).click();
      await shared.button("Defragment").click();
      await shared.button("Disarm").click();
      await shared.notice("Done: Disarm alarms").waitFor();
      await page.getByText("No alarms.").waitFor();
      await put();
      const old = { key: toBase64("/big"), revision: 2 };
      await assert.rejects(callApi(member.endpoint, "kv/range", old), /has been compacted/);
      assert.deepEqual(shared.pageErrors, []);
    });
  });
}
