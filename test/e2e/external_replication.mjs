// Helpers shared by the tests of replication between clusters.

import { until } from "./nodes.mjs";

// LOOPBACK_ONLY_ARGS lets a server connect to the test servers, and to nothing else.
export const LOOPBACK_ONLY_ARGS = ["--Outgoing.AllowLoopback=true", "--Outgoing.AllowedHosts=127.0.0.1"];

// putConnectionString stores a connection string that points to the database of the target store.
export function putConnectionString(client, store, name, target) {
  const connectionString = Object.assign(new client.RavenConnectionString(), { name, database: target.database, topologyDiscoveryUrls: target.urls });
  return store.maintenance.send(new client.PutConnectionStringOperation(connectionString));
}

export const load = (store, id) => store.openSession().load(id);

export const waitForDocument = (store, id) => until(`${id} is in ${store.database}`, () => load(store, id));
