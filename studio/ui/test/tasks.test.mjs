// Tests for the views of tasks: the task list, the editors of ETL tasks, queue sinks and
// replication, connection strings, and the export and import of definitions as files.

import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import http from "node:http";
import net from "node:net";
import path from "node:path";
import { suite, test } from "node:test";
import { crc32 } from "node:zlib";

import { until } from "../../../test/e2e/nodes.mjs";
import { assertAccessibleInBothThemes, skipInMainRun, saveScreenshot, Studio, tempDir, setEditorText } from "./browser.mjs";
import { assertLayout } from "./layout.mjs";

const DB = "/databases/Northwind";
// ODD_NAME needs escaping in HTML and in URLs. If the Studio inserted it as HTML, the page would
// have an element of the class "hostile", so the tests check that there is none.
const ODD_NAME = `<b class="hostile">it's</b> 100% & 🐦`;
const SECRET = "s3cret-word";
// The tests provoke error responses, which the browser logs on its console. PAGE_OPTIONS keeps
// those messages from failing a test.
const PAGE_OPTIONS = { width: 1440, height: 900, expected: (text) => /status of (400|404|409|500)/.test(text) };

// open starts a browser and an in-memory server. The server may connect to loopback addresses,
// where the destinations of all tasks in this file are.
const open = (t, options) => Studio.open(t, { args: ["--RunInMemory=true", "--Outgoing.AllowLoopback=true"], ...options });

const button = (within, name) => within.getByRole("button", { name, exact: true });
const field = (within, name) => within.getByLabel(name, { exact: true });
const region = (page, name) => page.getByRole("region", { name, exact: true });
// confirm clicks the button with the given name in the open dialog.
const confirm = (page, name) => button(page.getByRole("dialog"), name).click();
const openTab = (page, name) => page.getByRole("tab", { name }).click();
const findRow = (page, name) => page.getByRole("row").filter({ has: page.getByText(name, { exact: true }) });
const visit = (page, view, query = {}, database = "Northwind") =>
  page.evaluate((to) => (location.hash = to), `#/db/${database}/${view}?${new URLSearchParams(query)}`);

const createDatabase = (studio, name) => studio.call("PUT", `/admin/databases?name=${name}`, { DatabaseName: name });
const putConnectionString = (studio, connection, db = DB) => studio.call("PUT", `${db}/admin/connection-strings`, connection);
// databaseConnection returns a connection string for another database of the same server. The
// connection string has the name of that database.
const databaseConnection = (studio, Database) => ({ Name: Database, Type: "Raven", Database, TopologyDiscoveryUrls: [studio.url] });
const getTask = (studio, type, taskName, db = DB) => studio.call("GET", `${db}/task?${new URLSearchParams({ type, taskName })}`);
const waitForDocumentCount = (studio, database, collection, n) =>
  until(`${database} has ${n} of ${collection}`, async () => {
    return (await studio.call("GET", `/databases/${database}/collections/stats`)).Collections[collection] === n;
  });

// brokenPort returns the port of a server that closes every connection.
async function brokenPort(t) {
  const server = net.createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
  t.after(() => server.close());
  await once(server, "listening");
  return server.address().port;
}

// postgres and kafka return connection strings, named "reports" and "events", for a local port.
const postgres = (port) => ({
  Name: "reports",
  Type: "Sql",
  FactoryName: "Npgsql",
  ConnectionString: `Host=127.0.0.1;Port=${port};Database=reports;Username=etl;Password=${SECRET}`,
});
const kafka = (port) => ({
  Name: "events",
  Type: "Queue",
  BrokerType: "Kafka",
  KafkaConnectionSettings: { BootstrapServers: `127.0.0.1:${port}` },
});

// save clicks the Save button of a task editor, and waits until the task is saved. Only a saved
// task has a History tab. The request has succeeded when the form is no longer busy and the Save
// button (".primary") is disabled, because no unsaved change is left.
async function save(page) {
  await button(page.locator(".toolbar"), "Save").click();
  await page.getByRole("tab", { name: "History" }).waitFor();
  await until(
    "the task is saved",
    async () => (await page.locator(".toolbar .primary:disabled").count()) && !(await page.locator("form[aria-busy=true]").count()),
  );
}

async function chooseMenuAction(page, name, action) {
  await button(page, `More actions for ${name}`).click();
  await button(page, action).click();
}

// unzip reads a ZIP archive whose files are not compressed, and returns their text by name. Each
// file has a header of 30 bytes, followed by its name and its content. The header starts with the
// signature 0x04034b50, and has the CRC-32 at offset 14, the size of the content at 18, and the
// length of the name at 26.
function unzip(data) {
  const files = {};
  for (let offset = 0; data.readUInt32LE(offset) === 0x04034b50;) {
    const start = offset + 30 + data.readUInt16LE(offset + 26);
    const content = data.subarray(start, start + data.readUInt32LE(offset + 18));
    assert.equal(crc32(content), data.readUInt32LE(offset + 14));
    files[data.toString("utf8", offset + 30, start)] = content.toString();
    offset = start + content.length;
  }
  return files;
}

// readDownload calls act, and returns the content of the download that act starts.
async function readDownload(page, act) {
  const [download] = await Promise.all([page.waitForEvent("download"), act()]);
  return readFileSync(await download.path());
}

suite("tasks", () => {
  test("an ETL task is created with its connection string, tested and saved", async (t) => {
    const studio = await open(t);
    for (const name of ["Northwind", "Copy"]) await createDatabase(studio, name);
    await studio.call("PUT", `${DB}/docs?id=notes/1`, { Text: ODD_NAME, "@metadata": { "@collection": "Notes" } });
    const page = await studio.page("#/db/Northwind/tasks");
    await page.getByRole("link", { name: /^Database ETL/ }).click();
    await field(page, "Name").fill("Notes to Copy");
    await button(page, "New connection string").click();
    const dialog = page.getByRole("dialog");
    await field(dialog, "Name").fill("copy");
    await dialog.getByLabel("URLs").fill(studio.url);
    await field(dialog, "Database").fill("Copy");
    await confirm(page, "Save");
    await dialog.waitFor({ state: "detached" });
    await button(page, "Test connection").click();
    await page.getByText(/^Connected to/).waitFor();
    await button(page, "Dry run").click();
    await page.getByText("1 document becomes 1 document.").waitFor();
    assert.equal(await page.locator(".hostile").count(), 0);
    await save(page);
    await waitForDocumentCount(studio, "Copy", "Notes", 1);
  });

  test("a document that fails in ETL is found, tested and retried; the task is edited and deleted", skipInMainRun, async (t) => {
    const studio = await open(t, { sample: true });
    await createDatabase(studio, "Copy");
    await putConnectionString(studio, databaseConnection(studio, "Copy"));
    // Unlike the nine sample employees, this one has no address. The second line of the script
    // throws for it, so it becomes a dead letter: a document that the task has set aside.
    await studio.call("PUT", `${DB}/docs?id=employees/odd`, { FirstName: ODD_NAME, "@metadata": { "@collection": "Employees" } });
    const Script = "loadToEmployees({ Name: this.FirstName });\nif (!this.Address) throw new Error('no address');";
    // The properties named Later stand for properties that a later version may add. The Studio does
    // not know them, and must preserve them when it saves the task.
    const Transforms = [{ Name: "staff", Collections: ["Employees"], Script, Later: 2 }];
    await studio.call("PUT", `${DB}/admin/etl`, {
      Name: ODD_NAME,
      EtlType: "Raven",
      ConnectionStringName: "Copy",
      Transforms,
      Later: { A: 1 },
    });

    const page = await studio.page("#/db/Northwind/tasks", PAGE_OPTIONS);
    await page.getByRole("link", { name: "1 dead letter" }).click();
    await page.getByText("Line 2", { exact: true }).waitFor();
    await page.getByText("Input", { exact: true }).click();
    await page.locator("pre", { hasText: "FirstName" }).waitFor();
    await assertLayout(page);
    await button(page, "Dry run of employees/odd").click();
    await page.getByText("1 fails.").waitFor();
    // The editor, CodeMirror, marks the line of the error. nth counts from 0.
    await page.locator(".cm-line").nth(1).locator(".cm-lintRange-error").waitFor();

    await setEditorText(page, "Script code", "// one\n// two\nloadToEmployees(this;");
    await page.keyboard.press("Control+s");
    await page.locator(".cm-line").nth(2).locator(".cm-lintRange-error").waitFor();
    await setEditorText(page, "Script code", Script.split("\n")[0]);
    await page.keyboard.press("Control+Enter");
    await page.getByText("1 document becomes 1 document.").waitFor();
    await button(page, `Pause ${ODD_NAME}`).click();
    await button(page, `Resume ${ODD_NAME}`).waitFor();
    await save(page);
    // Saving has neither resumed the paused task nor dropped the unknown properties.
    const { TaskState, Configuration } = await getTask(studio, "RavenEtl", ODD_NAME);
    assert.deepEqual([TaskState, Configuration.Later, Configuration.Transforms[0].Later], ["Disabled", { A: 1 }, 2]);
    await button(page, `Resume ${ODD_NAME}`).click();

    await openTab(page, "Dead letters");
    await button(page, "Retry employees/odd").click();
    await page.getByText("No dead letters.").waitFor();
    await waitForDocumentCount(studio, "Copy", "Employees", 10);

    await openTab(page, "Status");
    await region(page, "staff").getByText("Guarantee").waitFor();
    // A reset sends all documents again, including the one that is deleted from the copy here.
    await studio.call("DELETE", "/databases/Copy/docs?id=employees/1-A");
    await button(page, "Reset staff").click();
    await confirm(page, "Reset transform");
    await waitForDocumentCount(studio, "Copy", "Employees", 10);
    await region(page, "staff").getByRole("columnheader", { name: "Load" }).waitFor();
    await assertLayout(page);

    await openTab(page, "Script");
    await button(page, "Add transform").click();
    await page.getByRole("textbox", { name: "Script code" }).getByText("loadToOrders").waitFor();
    await button(page, "Remove transform").click();
    await page.getByRole("textbox", { name: "Script code" }).getByText("loadToEmployees").waitFor();
    assert.ok(await button(page, "Save").isDisabled());

    await openTab(page, "History");
    await page.locator(".cm-merge-a .cm-changedLine", { hasText: "no address" }).waitFor();
    await assertLayout(page);
    await button(page, "Load into the editor").click();
    await page.getByRole("textbox", { name: "Script" }).getByText("no address").waitFor();
    assert.equal(await page.locator(".hostile").count(), 0);
    await chooseMenuAction(page, ODD_NAME, "Delete…");
    await confirm(page, "Delete task");
    await page.getByRole("heading", { name: "No tasks yet" }).waitFor();
    await assertLayout(page);
  });

  test("the initial script of each ETL type runs, and a dry run of SQL ETL shows statements and rows", skipInMainRun, async (t) => {
    const studio = await open(t, { sample: true });
    const port = await brokenPort(t);
    const connections = {
      OlapEtl: { Name: "lake", Type: "Olap", LocalSettings: { FolderPath: tempDir(t) } },
      ElasticSearchEtl: { Name: "search", Type: "ElasticSearch", Nodes: [`http://127.0.0.1:${port}`] },
      QueueEtl: {
        Name: "rabbit",
        Type: "Queue",
        BrokerType: "RabbitMq",
        RabbitMqConnectionSettings: { ConnectionString: `amqp://127.0.0.1:${port}` },
      },
      SqlEtl: postgres(port),
    };
    const page = await studio.page("#/db/Northwind/tasks", PAGE_OPTIONS);
    for (const [type, connection] of Object.entries(connections)) {
      await putConnectionString(studio, connection);
      await visit(page, "etl", { type });
      if (type === "SqlEtl") await page.reload(); // so that no notification covers the screenshot
      await page.getByText("New task", { exact: true }).and(page.locator("b")).waitFor();
      await page.getByRole("combobox", { name: "Connection string" }).selectOption(connection.Name);
      await field(page, "Name").fill(`Orders to ${connection.Name}`);
      if (type === "ElasticSearchEtl") {
        await page.getByLabel("Collections").fill("Products");
        await page.keyboard.press("Tab");
        await page.getByRole("textbox", { name: "Script" }).getByText("this.PricePerUnit").waitFor();
      }
      await button(page, "Dry run").click();
      await page.getByText(/3 documents become 3 \w+\./).waitFor();
      await openTab(page, "Settings");
      await assertLayout(page);
      await openTab(page, "Script");
      if (type !== "SqlEtl") await save(page);
    }

    // The rest of the test continues with the SQL task, which the loop has left open and unsaved.
    const results = region(page, "Dry run");
    await studio.call("PUT", `${DB}/docs?id=orders/draft`, {
      Company: "companies/1-A",
      Lines: [],
      "@metadata": { "@collection": "Orders" },
    });
    const script = `if (!this.ShipTo) throw new Error("no address");

loadToOrders({
  Company: load(this.Company).Name,
  City: this.ShipTo.City,
});

for (const line of this.Lines) {
  loadToOrderLines({
    Product: line.ProductName,
    Quantity: line.Quantity,
  });
}`;
    await setEditorText(page, "Script code", script);
    await results.getByText("Changed since this run").waitFor();
    await button(page, "Add OrderLines").click();
    await results.getByLabel("document IDs").fill("orders/1-A, orders/draft");
    await button(page, "Dry run").click();
    await results.getByText(/1 document becomes \d+ rows\.\s+1 fails\./).waitFor();
    await results.getByRole("columnheader", { name: "Quantity" }).waitFor();
    await results
      .getByText(/^DELETE FROM/)
      .first()
      .waitFor();
    await saveScreenshot(page, "etl");
    await assertAccessibleInBothThemes(page);
    await assertLayout(page);
    await results.getByLabel("As deleted").check();
    await button(page, "Dry run").click();
    await results.getByText("This is what deleting 2 documents would send.").waitFor();
    assert.equal(await results.getByRole("columnheader", { name: "Quantity" }).count(), 0);
    await button(page, "Test connection").click();
    await page.getByText(/^Can't connect/).waitFor();
  });

  test("the list has every kind of task, with those that need attention first", skipInMainRun, async (t) => {
    const studio = await open(t, { sample: true });
    for (const name of ["Oslo", "Search", "Shop"]) await createDatabase(studio, name);
    for (const c of [postgres(await brokenPort(t)), databaseConnection(studio, "Oslo"), databaseConnection(studio, "Search")])
      await putConnectionString(studio, c);
    const putEtlTask = (Name, ConnectionStringName, collection, Script, rest) =>
      studio.call("PUT", `${DB}/admin/etl`, {
        Name,
        ConnectionStringName,
        Transforms: [{ Name: "main", Collections: [collection], Script }],
        ...rest,
      });
    // Northwind gets seven tasks. Two need attention: "Reports" cannot reach its server, and the
    // script of "Product search" throws for one document.
    const SqlTables = [{ TableName: "Orders", DocumentIdColumn: "Id" }];
    await putEtlTask("Reports", "reports", "Orders", "loadToOrders({ Freight: this.Freight })", { EtlType: "Sql", SqlTables });
    await putEtlTask(
      "Product search",
      "Search",
      "Products",
      "if (id(this) == 'products/7-A') throw new Error('no price');\nloadToProducts(this)",
      { EtlType: "Raven" },
    );
    await studio.call("POST", `${DB}/admin/tasks/external-replication`, { Watcher: { Name: "Oslo office", ConnectionStringName: "Oslo" } });
    await studio.call("PUT", `${DB}/admin/tasks/pull-replication/hub`, { Name: "Shops" });
    await putConnectionString(studio, databaseConnection(studio, "Northwind"), "/databases/Shop");
    const PullReplicationAsSink = { Name: "Head office", ConnectionStringName: "Northwind", HubName: "Shops" };
    await studio.call("POST", "/databases/Shop/admin/tasks/sink-pull-replication", { PullReplicationAsSink });
    await studio.call("PUT", `${DB}/subscriptions`, { Name: "Welcome mails", Query: "from Employees" });
    await studio.call("POST", `${DB}/admin/expiration/config`, { Disabled: false });
    await studio.call("POST", `${DB}/admin/periodic-backup`, {
      Name: "Nightly",
      FullBackupFrequency: "0 0 29 2 *",
      LocalSettings: { FolderPath: tempDir(t) },
    });

    const page = await studio.page("#/db/Northwind/tasks", PAGE_OPTIONS);
    await page.getByRole("heading", { name: "2 of 7 tasks need attention" }).waitFor();
    await page.getByRole("navigation", { name: "Views" }).getByText("2 need attention").waitFor();
    await findRow(page, "Shops").getByText("1 sink").waitFor();
    // The line to a task's target is dashed while the task is failing, and dotted while it is
    // paused.
    await findRow(page, "Reports").locator(".dashed").getByText("PostgreSQL").waitFor();
    await findRow(page, "Reports")
      .getByText(/^Next try/)
      .waitFor();
    const names = () => page.locator("td.task b").allInnerTexts();
    assert.deepEqual((await names()).slice(0, 2), ["Reports", "Product search"]);
    assert.doesNotMatch(await page.content(), new RegExp(SECRET));
    await saveScreenshot(page, "tasks");
    await assertAccessibleInBothThemes(page);
    await assertLayout(page);

    await page.getByRole("button", { name: /^Replication/ }).click();
    assert.deepEqual((await names()).sort(), ["Oslo office", "Shops"]);
    await page.getByRole("button", { name: /^All/ }).click();
    await page.getByRole("searchbox").fill("postgres");
    assert.deepEqual(await names(), ["Reports"]);

    await button(page, "Pause Reports").click();
    await page.getByRole("heading", { name: "1 of 7 tasks needs attention" }).waitFor();
    await findRow(page, "Reports").locator(".dotted").waitFor();
    // Use the menu by keyboard. Its second item is "Choose owner…".
    await button(page, "More actions for Reports").press("Enter");
    for (const key of ["Tab", "Tab", "Enter"]) await page.keyboard.press(key);
    await page.getByLabel("Preferred node").selectOption("A");
    await confirm(page, "Save");
    await until("A is preferred", async () => (await getTask(studio, "SqlEtl", "Reports")).MentorNode === "A");

    await page.getByRole("searchbox").fill("");
    for (const name of ["Welcome mails", "Nightly", "Shops", "Oslo office"]) {
      await chooseMenuAction(page, name, "Delete…");
      await confirm(page, "Delete task");
      await findRow(page, name).waitFor({ state: "detached" });
    }

    // Simulate the loss of the leader by changing the response in the browser.
    await page.route("**/tasks/status", async (route) =>
      route.fulfill({ json: { ...(await (await route.fetch()).json()), HasLeader: false } }),
    );
    await page.getByRole("heading", { name: "This node has no contact with a leader" }).waitFor();
    await page.unrouteAll({ behavior: "wait" });
  });

  test("a connection string that is edited and saved keeps its secret, and the page never shows it", skipInMainRun, async (t) => {
    const studio = await open(t);
    await createDatabase(studio, "Northwind");
    // The fake server rejects every request, and records its Basic credentials as "user:password".
    const logins = [];
    const fakeElasticsearch = http.createServer((request, response) => {
      logins.push(atob(request.headers.authorization?.split(" ")[1] ?? ""));
      response.writeHead(401).end();
    });
    t.after(() => fakeElasticsearch.close());
    await once(fakeElasticsearch.listen(0, "127.0.0.1"), "listening");
    const page = await studio.page("#/db/Northwind/connection-strings", PAGE_OPTIONS);
    const dialog = page.getByRole("dialog");

    await button(page, "New connection string").click();
    for (const system of await dialog.getByRole("option").allInnerTexts()) {
      await dialog.getByRole("combobox").selectOption({ label: system });
      await assertLayout(page);
    }
    await field(dialog, "Name").fill(ODD_NAME);
    await dialog.getByRole("combobox").selectOption({ label: "Elasticsearch or OpenSearch" });
    await dialog.getByLabel("URLs").fill(`http://127.0.0.1:${fakeElasticsearch.address().port}`);
    await field(dialog, "User name").fill("etl");
    await field(dialog, "Password").fill(SECRET);
    await confirm(page, "Save");
    await button(page, `Edit ${ODD_NAME}`).click();
    await button(dialog, "Replace password").click();
    await dialog.getByPlaceholder("Leave empty to remove it").waitFor();
    await confirm(page, "Cancel");
    await button(page, `Edit ${ODD_NAME}`).click();
    await button(dialog, "Replace password").waitFor();
    await confirm(page, "Save");
    await button(page, `Test ${ODD_NAME}`).click();
    await page.getByText(/^Can't connect/).waitFor();
    assert.equal(logins.at(-1), `etl:${SECRET}`);

    const port = await brokenPort(t);
    for (const c of [postgres(port), kafka(port)]) await putConnectionString(studio, c);
    await button(page, "Edit events").click();
    await dialog
      .getByLabel("Options")
      .fill(`security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.username=a=b\nsasl.password=${SECRET}`);
    await confirm(page, "Save");
    await dialog.waitFor({ state: "detached" });
    const { ConnectionOptions } = (await studio.call("GET", `${DB}/admin/connection-strings`)).QueueConnectionStrings.events
      .KafkaConnectionSettings;
    // A line of the options is split only at its first "=".
    assert.equal(ConnectionOptions["sasl.username"], "a=b");
    assert.doesNotMatch(await page.content(), new RegExp(SECRET));
    await assertLayout(page);
    await button(page, `Delete ${ODD_NAME}`).click();
    await confirm(page, "Delete connection string");
    await findRow(page, ODD_NAME).waitFor({ state: "detached" });
  });

  test("a queue sink is tested and saved", skipInMainRun, async (t) => {
    const studio = await open(t);
    await createDatabase(studio, "Northwind");
    await putConnectionString(studio, kafka(await brokenPort(t)));
    const page = await studio.page("#/db/Northwind/queue-sink", PAGE_OPTIONS);
    await field(page, "Name").fill("Web orders");
    await page.getByRole("combobox", { name: "Connection string" }).selectOption("events");
    await button(page, "Test connection").click();
    await page.getByText(/^Can't connect/).waitFor();
    await button(page, "Dry run").click();
    await page.getByRole("heading", { name: "PUT orders/1" }).waitFor();
    await assertLayout(page);
    await save(page);
    await setEditorText(page, "Script code", "// one\nthrow new Error('no order');");
    await page.keyboard.press("Control+Enter");
    await page.locator(".cm-line").nth(1).locator(".cm-lintRange-error").waitFor();
    await openTab(page, "Settings");
    await field(page, "Deduplication window").fill("2");
    await save(page);
    assert.equal((await getTask(studio, "QueueSink", "Web orders")).Configuration.DeduplicationWindow, "02:00:00");
    await openTab(page, "Dead letters");
    await page.getByText("No dead letters.").waitFor();
    await visit(page, "connection-strings");
    await findRow(page, "events").getByRole("link", { name: "Web orders" }).waitFor();
    assert.ok(await button(page, "Delete events").isDisabled());
  });

  test("a sink connects with a certificate from its hub; external replication is saved with a delay", skipInMainRun, async (t) => {
    const studio = await open(t, { secured: true, sample: true });
    await createDatabase(studio, "Shop");
    await putConnectionString(studio, databaseConnection(studio, "Northwind"), "/databases/Shop");
    const page = await studio.page("#/db/Northwind/tasks", { ...PAGE_OPTIONS, key: (await studio.key("ops", "Operator")).Key });
    await button(page, "New task").click();
    await assertLayout(page);
    await page
      .getByRole("dialog")
      .getByRole("link", { name: /^Replication hub/ })
      .click();
    await field(page, "Name").fill("Shops");
    await page.getByLabel("Accept only sinks").check();
    await save(page);
    await assertLayout(page);
    // An access is a sink's certificate together with the paths (IDs or ID prefixes) that the sink
    // may replicate. Saving a new access downloads the certificate.
    await openTab(page, "Accesses");
    await button(page, "New access").click();
    await field(page.getByRole("dialog"), "Name").fill("Oslo");
    await page.getByLabel("Paths from hub to sink").fill("shippers/*");
    await assertLayout(page);
    const buffer = await readDownload(page, () => confirm(page, "Save and download"));
    await confirm(page, "Done");
    await findRow(page, "Oslo").getByText("shippers/*").waitFor();

    await visit(page, "replication", { type: "PullReplicationAsSink" }, "Shop");
    await page.getByLabel("Name of the hub").fill("Shops");
    await field(page, "Name").fill("Head office");
    await page.getByRole("combobox", { name: "Connection string" }).selectOption("Northwind");
    await field(page, "Certificate").setInputFiles({ name: "Oslo.pfx", mimeType: "application/x-pkcs12", buffer });
    await page.getByLabel("Password of the file").waitFor();
    await save(page);
    await waitForDocumentCount(studio, "Shop", "Shippers", 3);
    await page.getByLabel("Replace the stored certificate").waitFor();
    // Change the sink without choosing the certificate again. It must keep the stored one.
    await page.getByLabel("Paths from hub to sink").fill("shippers/*\nregions/*");
    await save(page);
    await assertLayout(page);

    await visit(page, "replication", { type: "PullReplicationAsHub", name: "Shops", tab: "accesses" });
    await button(page, "Edit Oslo").click();
    await page.getByLabel("Paths from hub to sink").fill("shippers/*\nregions/*");
    await confirm(page, "Save");
    await studio.call("PUT", `${DB}/docs?id=regions/new`, { "@metadata": { "@collection": "Places" } });
    await waitForDocumentCount(studio, "Shop", "Places", 1);
    await openTab(page, "Status");
    await region(page, "Connected sinks").getByRole("cell", { name: "Shop", exact: true }).waitFor();
    await openTab(page, "Accesses");
    await button(page, "Revoke Oslo").click();
    await confirm(page, "Revoke access");
    await page.getByText("No accesses yet.").waitFor();

    await visit(page, "replication", { type: "Replication" }, "Shop");
    await field(page, "Delay").fill("90");
    await field(page, "Name").fill("Standby");
    await page.getByRole("combobox", { name: "Connection string" }).selectOption("Northwind");
    await save(page);
    assert.equal((await getTask(studio, "Replication", "Standby", "/databases/Shop")).DelayReplicationFor, "00:01:30");
    await openTab(page, "Status");
    await assertLayout(page);
  });

  test("definitions are exported from one database and applied to another", skipInMainRun, async (t) => {
    const studio = await open(t, { sample: true });
    await createDatabase(studio, "Production");
    await studio.call("PUT", `${DB}/subscriptions`, { Name: "New orders", Query: "from Orders" });
    await studio.call("PUT", "/databases/Production/subscriptions", { Name: "Old", Query: "from Orders" });
    const page = await studio.page("#/db/Northwind/definitions", PAGE_OPTIONS);
    const files = unzip(await readDownload(page, () => button(page, "Download all").click()));
    const folder = tempDir(t);
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(path.dirname(path.join(folder, name)), { recursive: true });
      writeFileSync(path.join(folder, name), text);
    }
    await page.getByLabel("Folder of definitions").setInputFiles(folder);
    await page.getByRole("heading", { name: "Northwind matches the files" }).waitFor();

    // uploadFile uploads text under the name of the subscription's definition file.
    const name = Object.keys(files).find((name) => files[name].includes("New orders"));
    const uploadFile = (text) =>
      page
        .getByLabel("Files of definitions")
        .setInputFiles({ name: path.basename(name), mimeType: "application/json", buffer: Buffer.from(text) });
    await uploadFile("{");
    await page.getByText("is not JSON").waitFor();
    await uploadFile(files[name].replace("from Orders", "from Companies"));
    await page.locator(".added", { hasText: "from Companies" }).waitFor();
    await assertAccessibleInBothThemes(page);
    await assertLayout(page);

    await visit(page, "definitions", {}, "Production");
    await page.getByRole("heading", { name: /^Take definitions/ }).waitFor();
    await page.getByLabel("Folder of definitions").setInputFiles(folder);
    await page.getByLabel("Delete what the folder doesn't have").check();
    await page.locator("section", { hasText: "Old" }).getByText("Delete", { exact: true }).waitFor();
    await button(page, "Apply").click();
    await page.getByLabel("to confirm").fill("Production");
    await page.getByRole("button", { name: /^Apply \d+ changes/ }).click();
    await page.getByRole("heading", { name: "Production matches the files" }).waitFor();
    const { Results } = await studio.call("GET", "/databases/Production/subscriptions");
    assert.deepEqual(
      Results.map((s) => s.SubscriptionName),
      ["New orders"],
    );
  });
});
