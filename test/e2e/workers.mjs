// Subscription workers of the official clients, and what they have seen.

import { EventEmitter, once } from "node:events";

import { User } from "./clients.mjs";
import { within } from "./server.mjs";

const PATIENCE_MS = 60_000;

// users returns the documents users/from to users/to, for save.
export function users(from, to, fields = (n) => ({ age: n })) {
  return Object.fromEntries(Array.from({ length: to - from + 1 }, (_, i) => [`users/${from + i}`, new User(fields(from + i))]));
}

// After an error of the handler, client 7 abandons its read of the next batch, whatever the server does. The test runner would report that rejection.
function ignoreAbandonedRead(worker) {
  const read = worker._readSingleSubscriptionBatchFromServer.bind(worker);
  worker._readSingleSubscriptionBatchFromServer = (batch) => {
    const reading = read(batch);
    reading.catch(() => {});
    return reading;
  };
}

export class Worker {
  items = [];
  sizes = []; // of the batches
  retries = []; // the errors after which it has connected again
  confirmed = 0; // items
  error; // that has ended it
  #changes = new EventEmitter();

  // options are those of the client, and: revisions, handle, which gets each batch before it is acknowledged, and throws, if that is meant to.
  constructor(t, store, name, { revisions, handle, throws, ...options } = {}) {
    const all = { subscriptionName: name, timeToWaitBeforeConnectionRetry: 20, ...options };
    this.official = revisions ? store.subscriptions.getSubscriptionWorkerForRevisions(all) : store.subscriptions.getSubscriptionWorker(all);
    t.after(() => this.close());
    if (throws) ignoreAbandonedRead(this.official);
    const on = (event, note) => this.official.on(event, (...args) => { note(...args); this.#changes.emit("change"); });
    on("error", (error) => { this.error ??= error; });
    on("connectionRetry", (error) => this.retries.push(error));
    on("afterAcknowledgment", () => { this.confirmed = this.items.length; });
    on("batch", (batch, done) => {
      this.items.push(...batch.items);
      this.sizes.push(batch.items.length);
      Promise.resolve().then(() => handle?.(batch)).then(() => done(), done);
    });
  }

  get ids() { return this.items.map((item) => item.id); }

  // until waits for holds, and fails if the worker ends before.
  async until(what, holds) {
    await within(PATIENCE_MS, what, (async () => {
      while (!holds()) {
        if (this.error) throw this.error;
        await once(this.#changes, "change");
      }
    })());
    return this;
  }

  // confirms waits until the server has confirmed count items in all.
  confirms(count) { return this.until(`${count} confirmed items`, () => this.confirmed >= count); }

  // ends waits for the end, and returns the name of its error.
  async ends() { return (await this.until("the end of the worker", () => this.error)).error.name; }

  close() { this.official.dispose(); }
}
