// The official clients under test, and helpers shared by all tests. The clients are the Node.js
// clients of RavenDB, whose protocol Rookery implements; comments call them client 5 and client 7.
// A "store" is a DocumentStore, a client's handle for one database.

import { describe } from "node:test";

import { Server } from "./server.mjs";

// Each row has the name of a suite, and the alias of the client's package in package.json.
const CLIENT_PACKAGES = [
  ["client 5.4.3", "ravendb-5"],
  ["client 7.2.10", "ravendb-7"],
];
const SELECTED_PACKAGES = process.env.ROOKERY_CLIENTS === "newest" ? CLIENT_PACKAGES.slice(-1) : CLIENT_PACKAGES;
const CLIENTS = await Promise.all(SELECTED_PACKAGES.map(async ([name, packageName]) => ({ name, client: await import(packageName) })));

// A client derives the collection of a document from the class of its entity, whatever its ID is.
// Instances of User and Order go into the collections Users and Orders.
export class User {
  constructor(fields) { Object.assign(this, fields); }
}

export class Order {
  constructor(fields) { Object.assign(this, fields); }
}

let databaseCount = 0;

// forEachClient declares a suite for each client. It calls declare(client, newStore), where client
// is the client's module, and newStore(t, url) returns a store with its own empty database. Without
// url, newStore starts an in-memory server for that database.
export function forEachClient(declare) {
  for (const { name, client } of CLIENTS) {
    describe(name, { timeout: 120_000 }, () => {
      declare(client, (t, url) => createStore(t, client, url));
    });
  }
}

// createStore opens a store on a new database on the server at url. Without url, it starts an
// in-memory server that stops when the test ends.
async function createStore(t, client, url) {
  url ??= (await Server.start(t)).url;
  const database = `e2e-${process.pid}-${++databaseCount}`;
  const store = openStore(t, client, url, database);
  await store.maintenance.server.send(new client.CreateDatabaseOperation({ databaseName: database }));
  return store;
}

// openStore opens a store on a database, which need not exist.
export function openStore(t, client, url, database) {
  const store = new client.DocumentStore(url, database);
  store.initialize();
  t.after(() => store.dispose());
  return store;
}

// save stores entities, an object that maps document IDs to entities, in one session.
export async function save(store, entities) {
  const session = store.openSession();
  for (const [id, entity] of Object.entries(entities)) await session.store(entity, id);
  await session.saveChanges();
}

// rawRequest sends an HTTP request without a client. A body that is not a string is sent as JSON.
// It returns the status, headers and text of the response, and in json the parsed text, or null.
export async function rawRequest(url, path, { method = "GET", body, headers } = {}) {
  const response = await fetch(url + path, {
    method,
    headers,
    body: body === undefined || typeof body === "string" ? body : JSON.stringify(body),
  });
  const text = await response.text();
  let json = null;
  try { json = JSON.parse(text); } catch { /* the body is empty or not JSON; callers can read text */ }
  return { status: response.status, headers: response.headers, text, json };
}
