// This program runs sessions of the newest official client for test/histories, which decides what
// they do and records the results. Its arguments are the database and the URLs of the nodes.
//
// It prints the URL on which it takes commands, and exits when its standard input is closed. A
// command is a POST to /load or /save; officialSession in test/histories defines the JSON.

import { createServer } from "node:http";
import { json } from "node:stream/consumers";

import { DocumentStore, PatchCommandData, PatchRequest } from "ravendb-7";

// After this time, the client resends a request to the next node.
const REQUEST_TIMEOUT_MS = 2000;

const [database, ...urls] = process.argv.slice(2);

// A Client runs one session at a time. Each has its own store, so that the store's events belong to
// the current command.
class Client {
  // requests lists the URLs of the loads and saves that the current command has sent.
  requests = [];

  constructor() {
    this.store = new DocumentStore(urls, database);
    this.store.conventions.useOptimisticConcurrency = true;
    this.store.conventions.loadBalanceBehavior = "UseSessionContext";
    this.store.conventions.loadBalancerPerSessionContextSelector = () => this.routingKey;
    this.store.conventions.requestTimeout = REQUEST_TIMEOUT_MS;
    this.store.initialize();
    this.store.getRequestExecutor().on("beforeRequest", ({ url }) => {
      if (/\/(bulk_)?docs\b/.test(url)) this.requests.push(url);
    });
  }

  open(routingKey) {
    this.session?.dispose();
    this.routingKey = routingKey;
    this.session = this.store.openSession();
  }

  async load({ IDs }) {
    this.loaded = await this.session.load(IDs);
    return IDs.map((id) => this.loaded[id]);
  }

  async save({ Changes }) {
    for (const { ID, Document, Script, Args } of Changes) {
      if (Script) {
        const patch = Object.assign(PatchRequest.forScript(Script), { values: Args });
        this.session.advanced.defer(new PatchCommandData(ID, null, patch, patch));
      } else if (this.loaded[ID]) {
        Object.assign(this.loaded[ID], Document);
      } else {
        await this.session.store(Document, ID);
      }
    }
    await this.session.saveChanges();
  }
}

const clients = new Map();

async function run(action, command) {
  if (!clients.has(command.Client)) clients.set(command.Client, new Client());
  const client = clients.get(command.Client);
  if (command.IsFirst) client.open(command.RoutingKey);
  client.requests = [];
  try {
    return { Documents: await client[action](command), Requests: client.requests };
  } catch (error) {
    return { Error: { Name: error.name, Message: error.message }, Requests: client.requests };
  }
}

const server = createServer(async (request, response) => {
  response.end(JSON.stringify(await run(request.url.slice(1), await json(request))));
});
server.keepAliveTimeout = 0; // closing an idle connection could fail a command
server.listen(0, "127.0.0.1", () => console.log(`http://127.0.0.1:${server.address().port}`));
process.stdin.on("end", () => process.exit()).resume();
