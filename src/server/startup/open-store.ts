import type { Clock, Disk, Logger } from "../../platform/base/index.ts";
import {
  type Backend,
  findAside,
  isDamage,
  type MigrationProgress,
  moveAside,
  openLevelBackend,
  removeTree,
} from "../../store/backend/index.ts";
import type { MemberDeps, StoreRecovery } from "../core/index.ts";
import type { StoreSources } from "./fetch-store.ts";
import type { MovedMembers } from "./moved-members.ts";

interface StorePlace {
  readonly path: string;
  readonly disk: Disk;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly sources: Omit<StoreSources, "clock" | "logger">;
  readonly moved: MovedMembers | undefined;
  onMigration(progress: MigrationProgress): void;
}

/**
 * Opens a member's store. A damaged one is moved aside, and the member builds a new one; the next start after that
 * removes the damaged one.
 */
export async function openStore(place: StorePlace): Promise<Pick<MemberDeps, "backend" | "renewal">> {
  const renewal: StoreRecovery = {
    putAside: () => replaceDamagedStore(place),
    // Uses the library for streaming calls, which few members need.
    fetch: async function* fetch(own, from) {
      const { fetchStore } = await import("./fetch-store.ts");
      const { clock, logger, moved, sources } = place;
      yield* fetchStore(own, moved?.placeOf(from) ?? from, { ...sources, clock, logger });
    },
  };
  const backend = await open(place);
  await cleanUpDamagedStore(place, backend);
  return { backend, renewal };
}

async function open(place: StorePlace): Promise<Backend> {
  try {
    return await openLevelBackend(place);
  } catch (error) {
    if (!isDamage(error)) throw error;
    place.logger.warn("the store is damaged", { error: String(error) });
    return replaceDamagedStore(place);
  }
}

async function replaceDamagedStore(place: StorePlace): Promise<Backend> {
  const aside = await moveAside(place.disk, place.path);
  place.logger.warn("moved the damaged store aside", { path: aside });
  return openLevelBackend(place);
}

async function cleanUpDamagedStore({ disk, path, logger }: StorePlace, backend: Backend): Promise<void> {
  const aside = await findAside(disk, path);
  if (aside === undefined) return;
  if (backend.consistentIndex.index === 0) {
    logger.warn("the store is empty, and a damaged store exists next to it", { path: aside });
    return;
  }
  await removeTree(disk, aside);
  logger.info("removed a damaged store after it was rebuilt", { path: aside });
}
