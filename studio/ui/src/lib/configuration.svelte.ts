// A configuration of the open database that a form edits and saves as a whole.

import { get, of, post } from "./api";
import { guard, place } from "./router.svelte";

interface Options<Stored, Draft> {
  path: string; // it is read at PATH/config, and written at admin/PATH/config
  draftOf: (stored: Stored | null) => Draft;
  storedOf: (draft: Draft) => Stored;
}

export class Configuration<Stored, Draft> {
  draft = $state<Draft>(); // undefined until it is loaded
  stored = $state.raw<Stored | null>(null); // as the server had it then
  failure = $state.raw<unknown>(null);
  outdated = $state(false); // the server has another one by now
  busy = $state(false);

  #saved = $state("");
  #database = place.database; // another database is another view
  #options: Options<Stored, Draft>;

  constructor(options: Options<Stored, Draft>) {
    this.#options = options;
    void this.load();
    guard(() => this.changed);
  }

  get changed() {
    return this.draft !== undefined && JSON.stringify(this.draft) !== this.#saved;
  }

  #read = () => get<Stored | null>(of(this.#database, `${this.#options.path}/config`));

  load = async () => {
    try {
      this.stored = await this.#read();
      this.draft = this.#options.draftOf(this.stored);
      [this.#saved, this.failure, this.outdated] = [JSON.stringify(this.draft), null, false];
    } catch (e) {
      this.failure = e;
    }
  };

  // save tells whether it did. It doesn't overwrite what was saved elsewhere while the form was open.
  async save(): Promise<boolean> {
    [this.busy, this.failure] = [true, null];
    try {
      this.outdated = JSON.stringify(await this.#read()) !== JSON.stringify(this.stored);
      if (this.outdated) return false;
      await post(of(this.#database, `admin/${this.#options.path}/config`), { body: this.#options.storedOf(this.draft!) });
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
