import assert from "node:assert/strict";
import { test } from "node:test";

import { assertAccessible, isForbidden, Studio, tempDir, setEditorText } from "./browser.mjs";
import { VIEWS } from "./views.mjs";

// READER, WRITER, ADMIN and OPERATOR are the views to which the menu and the tabs must lead for
// each level of access.
const READER = [
  ...["Overview", "Documents", "Query", "Schema"],
  ...["Conflicts", "Revisions bin", "Compare-exchange", "Identities", "Indexes", "Indexing performance"],
  ...[
    "Map-reduce",
    "Export",
    "Subscriptions",
    "Tasks",
    "Operations",
    "Statistics",
    "Revisions & expiration",
    "Analyzers",
    "Time series",
    "Compression",
    "Unique fields",
    "Schema validation",
    "Disk I/O",
    "Running queries",
    "Query statistics",
    "Storage",
    "Databases",
  ],
];
const WRITER = [...READER, "Patch"];
const ADMIN = [...WRITER, "Import", "Backups", "Settings", "Debug package", "Connection strings", "Definitions"];
const OPERATOR = [
  ...ADMIN,
  "Metrics",
  "Memory",
  "Traffic watch",
  "Logs",
  "Replicas",
  "Cluster",
  "Server backups",
  "Access",
  "Server settings",
  "Observer",
  "Events",
  "Audit log",
  "Certificate authority",
];
// USERS lists the users from the least to the most privileged. Each has a name, the permissions for
// Studio.key, and the expected menu.
const USERS = [
  // The admin access to another database must have no effect, and "northwind" must match Northwind.
  ["reader", { northwind: "Read", Other: "Admin" }, READER],
  ["writer", { Northwind: "ReadWrite" }, WRITER],
  ["database admin", { Northwind: "Admin" }, ADMIN],
  ["operator", "Operator", OPERATOR],
  ["cluster admin", "ClusterAdmin", OPERATOR],
];

const DOCUMENT = "db/Northwind/document?id=notes/1";

// Each entry has the URL of a view, a text that shows that the view has loaded, and the labels of
// its controls. The number after a label is the index in USERS of the first user who must see the
// control: 0 reader, 1 writer, 2 database admin, 3 operator, 4 cluster admin. Where the text has
// the alternative "don't have access", some users may not open the view at all.
const CONTROLS = [
  ["db/Northwind/documents?collection=Orders", "orders/830-A", { "New document in Orders": 1, "Delete all": 1, Columns: 0 }],
  [DOCUMENT, "Change vector", { Save: 1, Delete: 1, Clone: 1 }],
  [`${DOCUMENT}&tab=attachments`, "No attachments.", { "Add files": 1 }],
  [`${DOCUMENT}&tab=counters`, "Likes", { Increment: 1, "Edit Likes": 1, "Delete Likes": 1 }],
  [`${DOCUMENT}&tab=timeseries`, "Values", { "Add entry": 1 }],
  [`${DOCUMENT}&tab=revisions`, "Revisions", {}],
  [`${DOCUMENT}&tab=related`, "doesn't reference", {}],
  ["db/Northwind/query", "Explain", { "Patch these documents": 1 }],
  ["db/Northwind/conflicts", "No conflicts.", { "Conflict resolution": 3 }],
  ["db/Northwind/revisions-bin", "The revisions bin is empty.", { Restore: 1, "Delete permanently": 2 }],
  ["db/Northwind/compare-exchange", "No compare-exchange values yet.", { "New value": 1 }],
  ["db/Northwind/identities", "No identities yet.", { Set: 1 }],
  ["db/Northwind/indexes", "Last query", { "New index": 1, "Select all": 2 }],
  ["db/Northwind/index", "Add map", { Save: 1, Test: 0 }],
  ["db/Northwind/index-errors", "No indexing errors.", { "Clear errors": 1 }],
  ["db/Northwind/keeping", "Expiration, refresh and archival", { Save: 2 }],
  ["db/Northwind/time-series", "Named values", { Save: 2, "Add collection": 2, "Add names": 2 }],
  ["db/Northwind/compression", "Uncompressed", { Save: 2, "Add collection": 2 }],
  ["db/Northwind/unique-fields", "No unique constraints yet", { "New constraint": 2 }],
  ["db/Northwind/schema-validation", "No schemas yet", { Save: 2, "Add collection": 2 }],
  ["db/Northwind/analyzers", "All databases", { "New analyzer": 2, "Delete Own": 2, "Delete Shared": 3 }],
  ["db/Northwind/analyzer?name=Shared", /\d terms/, { Save: 3, Delete: 3 }],
  ["db/Northwind/overview", "Pending writes", {}],
  ["db/Northwind/tasks", "Expiration", { "New task": 1, "Pause Expiration": 2, "More actions for Expiration": 2 }],
  ["db/Northwind/etl?type=RavenEtl&name=Copy", "Paused", { Save: 2, "Resume Copy": 2, "Dry run": 2, "Test connection": 2, Functions: 0 }],
  ["db/Northwind/etl?type=RavenEtl&name=Copy&tab=status", "Recent batches", { "Reset all": 2 }],
  ["db/Northwind/etl?type=RavenEtl&name=Copy&tab=dead-letters", "No dead letters.", {}],
  ["db/Northwind/replication?type=PullReplicationAsHub&name=Shops&tab=status", "No sink is connected.", { Save: 2, "Pause Shops": 2 }],
  ["db/Northwind/connection-strings", /Used by|don't have access/, { "New connection string": 2, "Edit copy": 2 }],
  ["db/Northwind/definitions", /Take definitions|don't have access/, { "Download all": 2, Apply: 2 }],
  ["db/Northwind/subscriptions", "needs attention", { "New subscription": 1, "Disable Notes": 1, "Delete Notes": 1 }],
  [
    "db/Northwind/subscription?name=Notes",
    "1 try",
    { Edit: 1, Disable: 1, Delete: 1, "Retry all": 1, "Discard all": 1, "Select all on this page": 1, "Copy code": 1 },
  ],
  [
    "db/Northwind/subscription-editor?name=Notes",
    /Ordering key|don't have access/,
    { Save: 1, Test: 1, "Send the documents to a URL instead of workers": 2 },
  ],
  ["db/Northwind/replicas", /has one replica|don't have access/, { "Add replica": 3 }],
  ["db/Northwind/backups", /Restore drills|don't have access/, { "Back up now": 2, "Verify files": 2, "Restore from another target": 3 }],
  ["backups", /No server-wide schedules|don't have access/, { "New server-wide schedule": 3 }],
  ["observer", /The observer runs|don't have access/, { "Suspend observer": 4 }],
  ["databases", "Online", { "New database": 3, "Restore from a backup": 3, Compact: 3, Disable: 3, Delete: 3 }],
  ["cluster", /This server runs alone|don't have access/, { "Add node": 4 }],
  ["access", /No one's access|don't have access/, { "New certificate": 3, "New join token": 4, "Edit admin": 4 }],
  ["authority", /Node certificates|don't have access/, { "Rotate authority": 4 }],
  ["audit", /Outcome|don't have access/, { "Verify log": 3 }],
];

test("each user gets only the permitted views and buttons, and no request is rejected", async (t) => {
  const studio = await Studio.open(t, { secured: true, sample: true });
  // Create something for each control in CONTROLS to act on, including a dead letter of a
  // subscription, and a backup schedule that is due only on February 29.
  await studio.call("PUT", "/databases/Northwind/docs?id=notes/1", { Text: "one" });
  const Operations = [{ Type: "Increment", CounterName: "Likes", Delta: 1 }];
  await studio.call("POST", "/databases/Northwind/counters", { Documents: [{ DocumentId: "notes/1", Operations }] });
  const Appends = [{ Timestamp: "2026-01-01T00:00:00Z", Values: [1] }];
  await studio.call("POST", "/databases/Northwind/timeseries?docId=notes/1", { Name: "Pulse", Appends });
  await studio.call("POST", "/databases/Northwind/admin/expiration/config", { Disabled: false });
  await studio.call("PUT", "/databases/Northwind/subscriptions", { Name: "Notes", Query: "from Shippers", Retries: 1 });
  const { Batch, Items } = await studio.call("POST", "/databases/Northwind/subscriptions/next?name=Notes&maxDocs=1&wait=30");
  const Failed = [{ Id: Items[0].Item["@metadata"]["@id"], Error: "no" }];
  await studio.call("POST", `/databases/Northwind/subscriptions/ack?${new URLSearchParams({ name: "Notes", batch: Batch })}`, { Failed });
  const Code = JSON.stringify({ Tokenizer: "Letter" });
  await studio.call("PUT", "/databases/Northwind/admin/analyzers", { Analyzers: [{ Name: "Own", Code }] });
  await studio.call("PUT", "/admin/analyzers", { Analyzers: [{ Name: "Shared", Code }] });
  const rareBackup = { Name: "Rare", FullBackupFrequency: "0 0 29 2 *", LocalSettings: { FolderPath: tempDir(t) } };
  await studio.call("POST", "/databases/Northwind/admin/periodic-backup", rareBackup);
  const copy = { Name: "copy", Type: "Raven", Database: "Copy", TopologyDiscoveryUrls: [studio.url] };
  await studio.call("PUT", "/databases/Northwind/admin/connection-strings", copy);
  const Transforms = [{ Name: "all", ApplyToAllDocuments: true }];
  const etl = { Name: "Copy", EtlType: "Raven", ConnectionStringName: "copy", Disabled: true, Transforms };
  await studio.call("PUT", "/databases/Northwind/admin/etl", etl);
  await studio.call("PUT", "/databases/Northwind/admin/tasks/pull-replication/hub", { Name: "Shops" });

  for (const [rank, [name, permissions, menu]] of USERS.entries()) {
    await t.test(name, async () => {
      // Rejected requests and sockets log console errors, which fail the test.
      const page = await studio.page("#/db/Northwind/documents", { key: (await studio.key(name, permissions)).Key });
      const main = page.getByRole("main");
      const entries = page.getByRole("navigation", { name: "Views" }).getByRole("listitem").getByRole("link");
      await entries.first().waitFor();
      const hashesOf = (links) => links.evaluateAll((all) => all.map((a) => a.hash));
      const titleOf = (hash) => VIEWS.find((v) => hash.endsWith(`/${v.path}`) && (v.of !== "server") === hash.startsWith("#/db/")).title;
      const hashes = new Set(await hashesOf(entries));
      for (const hash of [...hashes]) {
        await page.evaluate((to) => (location.hash = to), hash);
        await page.getByRole("heading", { level: 1, name: titleOf(hash), exact: true }).waitFor();
        for (const tab of await hashesOf(page.getByRole("navigation", { name: "Section tabs" }).getByRole("link"))) hashes.add(tab);
      }
      const offered = [...hashes].map((hash) => [titleOf(hash), hash]);
      assert.deepEqual(offered.map(([title]) => title).sort(), [...menu].sort());

      // Open each view of the menu, wait until all of its requests have been answered, and check
      // that it shows no error message (.error-message).
      const pending = new Set();
      page.on("request", (request) => pending.add(request));
      for (const end of ["requestfinished", "requestfailed"]) page.on(end, (request) => pending.delete(request));
      for (const [title, hash] of offered) {
        await page.evaluate((to) => (location.hash = to), hash);
        await page.getByRole("heading", { level: 1, name: title, exact: true }).waitFor();
        await main.locator(".view-container > *").first().waitFor({ state: "attached" });
        await Promise.all([...pending].map((request) => request.response()));
        assert.deepEqual(await page.locator(".error-message").allInnerTexts(), [], title);
      }

      for (const [hash, loaded, controls] of CONTROLS) {
        await page.evaluate((to) => (location.hash = `#/${to}`), hash);
        await main.getByText(loaded).first().waitFor();
        for (const [label, minRank] of Object.entries(controls)) {
          const byRole = (role) => main.getByRole(role, { name: label, exact: true });
          const control = byRole("button").or(byRole("link")).or(byRole("checkbox"));
          if (rank >= minRank) await control.first().waitFor();
          else assert.equal(await control.count(), 0, `${label} in ${hash}`);
        }
      }
      await page.context().close();
      assert.deepEqual(studio.errors.splice(0), []);
    });
  }
});

test("a URL does not open a forbidden view, and new permissions apply without a reload", async (t) => {
  const studio = await Studio.open(t, { secured: true, sample: true });
  const { Id, Key } = await studio.key("ada", { Northwind: "Read" });
  let isAccessRevoked = false;
  const page = await studio.page("#/db/Secret/documents", { key: Key, expected: (text) => isAccessRevoked && isForbidden(text) });
  await page.getByText("It requires read access to Secret").waitFor();
  await assertAccessible(page);
  await page.keyboard.press("Control+k");
  assert.deepEqual(await page.getByRole("option").allInnerTexts(), ["Databases\nView", "Manual\nView", "Northwind\nDatabase"]);
  await page.keyboard.press("Escape");

  await page.goto(`${studio.url}/studio/#/db/Northwind/keeping`);
  await page.getByText("Expiration, refresh and archival").waitFor();
  await assertAccessible(page);
  await page.goto(`${studio.url}/studio/#/db/Northwind/index`);
  await page.getByText("Read-only").waitFor();
  const grant = (Permissions) =>
    studio.call("POST", "/admin/api-keys/edit", { Id, Name: "first", SecurityClearance: "ValidUser", Permissions });
  await grant({ Northwind: "ReadWrite" });
  await page.getByLabel("Name", { exact: true }).fill("Orders/Mine");
  await setEditorText(page, "Map 1", "map('Orders', d => ({ Freight: d.Freight }))");
  await page.getByRole("button", { name: "Save", exact: true }).click();
  await page.getByText("Orders/Mine saved.").waitFor();

  await grant({ Northwind: "Admin" });
  await page.getByRole("link", { name: "Settings", exact: true }).click();
  await page.getByRole("link", { name: "Database", exact: true }).click();
  await page
    .getByRole("button", { name: /^Change / })
    .first()
    .waitFor();
  isAccessRevoked = true;
  await grant({});
  await page.getByText("It requires admin access to Northwind").waitFor();
});
