import { ApiError, databasePath, get, put } from "../../lib/api";
import { refreshDatabases } from "../../lib/state.svelte";

const ATTEMPTS_MAX = 5; // each further attempt follows a concurrent change of the database record

// putSetting overrides one setting of a database. The value null removes the override. With force,
// the server accepts a change after which the database waits for nodes that are down.
export async function putSetting(database: string, key: string, value: string | null, { force = false } = {}) {
  for (let attempt = 1; ; attempt++) {
    // The request replaces the overrides of the database, so it must include the others. They are
    // read from the database record, because the values that the settings view shows mask secrets.
    const record = await get<{ Etag: number; Settings?: Record<string, string> }>(databasePath(database, "admin/record"));
    const others = Object.entries(record.Settings ?? {}).filter(([other]) => other.toLowerCase() !== key.toLowerCase());
    try {
      await put(databasePath(database, "admin/configuration/settings"), {
        query: { recordEtag: record.Etag, force },
        body: { ...Object.fromEntries(others), [key]: value },
      });
      return await refreshDatabases();
    } catch (e) {
      const isConflict = e instanceof ApiError && e.type === "ConcurrencyException";
      if (!isConflict || attempt === ATTEMPTS_MAX) throw e;
    }
  }
}
