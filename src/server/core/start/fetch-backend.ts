// Replaces a member's backend by a copy of another member's.
import { formatHexId } from "../../../platform/base/index.ts";
import type { Backend } from "../../../store/backend/index.ts";
import type { MemberIdentity, MemberPlace } from "../options/member-deps.ts";
import type { Repair } from "../repair/repair.ts";
import { findMajority, surveyCluster } from "../repair/survey.ts";
import { fetchedStoreIndex, successorOfOtherMember } from "../snapshots/make-successor.ts";
import type { StoreFiles } from "../snapshots/store-files.ts";
import { removedError } from "./start-error.ts";

interface BackendFetch {
  readonly identity: MemberIdentity;
  readonly repair: Repair;
  readonly storeFiles: StoreFiles;
  /** The copy must include the entries up to this index. */
  readonly begin: number;
  /** The other members according to the WAL. */
  readonly others: readonly MemberPlace[];
}

/** Tries until a member has sent its backend. @throws {StartError} if this member has been removed */
export async function fetchBackend(old: Backend, fetch: BackendFetch): Promise<Backend> {
  const { identity, begin, repair, storeFiles } = fetch;
  const { sources, clock, logger } = repair.deps;
  for (let attempt = 0; ; attempt++) {
    let lacking = "a majority that agrees";
    for (const { id, peerUrls, clientUrls } of await chooseSources(fetch)) {
      const from = { "remote-peer-id": formatHexId(id), "peer-urls": peerUrls };
      logger.info("fetching a copy of the backend from another member", from);
      try {
        await storeFiles.receive(fetchedStoreIndex, sources.fetch(identity, { id, peerUrls, clientUrls }));
        const successor = await successorOfOtherMember(old, { begin, storeFiles, clock, logger });
        await successor.takeOver();
        const { index } = successor.backend.consistentIndex;
        logger.info("rebuilt the backend from another member", { ...from, "store-index": index });
        return successor.backend;
      } catch (error) {
        lacking = `a copy of another member's backend (${String(error)})`;
        logger.warn("failed to fetch the backend of another member", { ...from, error: String(error) });
        // If the old backend itself has failed, no successor can replace it. This commit then throws, which ends the
        // retries, and the next start tries again.
        await old.commit();
      } finally {
        await storeFiles.remove(fetchedStoreIndex).catch(() => undefined);
      }
    }
    await repair.waitFor(lacking, attempt);
  }
}

/**
 * Chooses the members to copy the backend from. Copying a diverged member could give the wrong data a majority, so the
 * members are compared first. If too few respond for that, the cluster may need this member for its quorum, and an
 * unverified copy is accepted, unless this member is being repaired because it has diverged.
 */
async function chooseSources({ identity, repair, others }: BackendFetch): Promise<readonly MemberPlace[]> {
  const surveyor = { ...identity, sources: repair.deps.sources };
  const { peers, isDiverged } = repair.journal.pending!;
  const survey = await surveyCluster(peers, surveyor);
  if (typeof survey === "string") return isDiverged ? [] : others;
  if (survey.own === undefined) throw removedError(identity.memberId);
  const usable = survey.respondents.filter(({ report }) => !report.isDamaged);
  const chosen = usable.length < survey.quorum && !isDiverged ? usable : await findMajority(survey, surveyor);
  return typeof chosen === "string" ? [] : chosen.map(({ member }) => member);
}
