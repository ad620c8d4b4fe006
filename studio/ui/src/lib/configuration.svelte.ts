// State for a form that edits one configuration of the current database and saves it as a whole.

import { get, databasePath, post } from "./api";
import { guardUnsaved, currentRoute } from "./router.svelte";

interface Options<Stored, Draft> {
  path: string; // the configuration is read from PATH/config and written to admin/PATH/config
  toDraft: (stored: Stored | null) => Draft; // stored is null if the server has no configuration
  toStored: (draft: Draft) => Stored;
}

// Configuration loads and saves one configuration, such as the settings for revisions. Stored is
// the server's format, and Draft is the form's. While the draft has unsaved changes, leaving the
// view requires a confirmation.
export class Configuration<Stored, Draft> {
  draft = $state<Draft>(); // undefined until the configuration is loaded
  stored = $state.raw<Stored | null>(null); // the server's version at the time of loading
  failure = $state.raw<unknown>(null);
  outdated = $state(false); // save() found that the server's version has changed since loading
  busy = $state(false);
  saveResponse = $state.raw<any>(null); // the response to the last save; null if it failed or had no body

  #savedJson = $state(""); // the draft as it was loaded, to detect changes
  #database = currentRoute.database; // constant, because switching databases recreates the view
  #options: Options<Stored, Draft>;

  constructor(options: Options<Stored, Draft>) {
    this.#options = options;
    void this.load();
    guardUnsaved(() => this.changed);
  }

  get changed() {
    return this.draft !== undefined && JSON.stringify(this.draft) !== this.#savedJson;
  }

  #read = () => loadConfiguration<Stored>(this.#database, this.#options.path);

  load = async () => {
    try {
      this.stored = await this.#read();
      this.draft = this.#options.toDraft(this.stored);
      [this.#savedJson, this.failure, this.outdated] = [JSON.stringify(this.draft), null, false];
    } catch (e) {
      this.failure = e;
    }
  };

  // save reports whether it saved the draft. It does not overwrite changes that were saved
  // elsewhere while the form was open.
  async save(): Promise<boolean> {
    [this.busy, this.failure, this.saveResponse] = [true, null, null];
    try {
      this.outdated = JSON.stringify(await this.#read()) !== JSON.stringify(this.stored);
      if (this.outdated) return false;
      this.saveResponse = await post(databasePath(this.#database, `admin/${this.#options.path}/config`), {
        body: this.#options.toStored(this.draft!),
      });
      await this.load();
      return true;
    } catch (e) {
      this.failure = e;
      return false;
    } finally {
      this.busy = false;
    }
  }
}

// loadConfiguration returns a configuration of a database, or null if it has none. The server also
// accepts camelCase names, and returns them as they were sent, so this function capitalizes them.
export const loadConfiguration = async <Stored = any>(database: string, path: string) =>
  capitalizeNames(await get(databasePath(database, `${path}/config`))) as Stored | null;

// capitalizeNames leaves the keys that users choose unchanged. parent is the name of value.
function capitalizeNames(value: unknown, parent = ""): unknown {
  if (!value || typeof value !== "object" || Array.isArray(value) || parent === "NamedValues") return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, child]) => {
      if (parent === "Collections" || parent === "ValidatorsPerCollection") return [key, capitalizeNames(child)];
      const name = key.charAt(0).toUpperCase() + key.slice(1);
      return [name, capitalizeNames(child, name)];
    }),
  );
}
