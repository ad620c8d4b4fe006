// What the tests of replication between clusters share.

import { until } from "./nodes.mjs";

// ONLY_HERE lets a server connect to the servers of tests, and to nothing else.
export const ONLY_HERE = ["--Outgoing.AllowLoopback=true", "--Outgoing.AllowedHosts=127.0.0.1"];

// connect stores a connection string that leads to the database of another store.
export function connect(client, store, name, to) {
  const string = Object.assign(new client.RavenConnectionString(), { name, database: to.database, topologyDiscoveryUrls: to.urls });
  return store.maintenance.send(new client.PutConnectionStringOperation(string));
}

export const load = (store, id) => store.openSession().load(id);

export const arrives = (store, id) => until(`${id} is in ${store.database}`, () => load(store, id));
