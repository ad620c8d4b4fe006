// A wrapper for the official clients' subscription workers that records what they receive.

import { EventEmitter, once } from "node:events";

import { User } from "./clients.mjs";
import { within } from "./server.mjs";

const TIMEOUT_MS = 60_000;

// users returns the documents users/<from> to users/<to>, inclusive, in the form that save in
// clients.mjs accepts. fields(n) returns the fields of users/<n>; by default, its age is n.
export function users(from, to, fields = (n) => ({ age: n })) {
  return Object.fromEntries(Array.from({ length: to - from + 1 }, (_, i) => [`users/${from + i}`, new User(fields(from + i))]));
}

// ignoreAbandonedRead keeps a failed read of a batch from failing the test. After a handler error,
// client 7 abandons its pending read of the next batch, regardless of what the server does. When
// that read fails, the test runner would report an unhandled rejection.
function ignoreAbandonedRead(worker) {
  const read = worker._readSingleSubscriptionBatchFromServer.bind(worker);
  worker._readSingleSubscriptionBatchFromServer = (batch) => {
    const reading = read(batch);
    reading.catch(() => {});
    return reading;
  };
}

// Worker connects to a subscription as soon as it is constructed, and closes when the test ends.
// The client acknowledges each batch that it has handled, and the server confirms the
// acknowledgment.
export class Worker {
  items = []; // all received items, including those that were delivered again
  sizes = []; // the size of each batch
  retries = []; // the errors that caused a reconnect
  confirmed = 0; // the number of items received up to the last confirmed acknowledgment
  error; // the error that stopped the worker
  #changes = new EventEmitter(); // wakes the method until after each event of the client's worker

  // Besides the client's worker options, the constructor accepts revisions (subscribe to
  // revisions), handle (called with each batch before it is acknowledged) and throws (handle is
  // expected to throw).
  constructor(t, store, name, { revisions, handle, throws, ...options } = {}) {
    const workerOptions = { subscriptionName: name, timeToWaitBeforeConnectionRetry: 20, ...options };
    this.clientWorker = revisions ? store.subscriptions.getSubscriptionWorkerForRevisions(workerOptions) : store.subscriptions.getSubscriptionWorker(workerOptions);
    t.after(() => this.close());
    if (throws) ignoreAbandonedRead(this.clientWorker);
    const on = (event, listener) => this.clientWorker.on(event, (...args) => { listener(...args); this.#changes.emit("change"); });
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

  // until waits until condition returns true, and returns this Worker. It fails if the worker stops
  // first, or after TIMEOUT_MS.
  async until(what, condition) {
    await within(TIMEOUT_MS, what, (async () => {
      while (!condition()) {
        if (this.error) throw this.error;
        await once(this.#changes, "change");
      }
    })());
    return this;
  }

  // waitForAcks waits until the server has confirmed the acknowledgment of count items in total,
  // and returns this Worker.
  waitForAcks(count) { return this.until(`${count} confirmed items`, () => this.confirmed >= count); }

  // waitForError waits until the worker stops, and returns the name of its error.
  async waitForError() { return (await this.until("the worker to stop", () => this.error)).error.name; }

  close() { this.clientWorker.dispose(); }
}
