import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { suite, test } from "node:test";

import { assertAccessible, Studio, tempDir } from "./browser.mjs";

suite("running queries", () => {
  test("are listed while they run, and can be killed", async (t) => {
    const studio = await Studio.open(t, { sample: true });
    const page = await studio.page("#/db/Northwind/running-queries");
    await page.getByText("No running queries").waitFor();
    // Stop indexing, so that the query has to wait.
    await studio.call("POST", "/databases/Northwind/admin/indexes/stop");
    const pendingResponse = fetch(`${studio.url}/databases/Northwind/queries`, {
      method: "POST",
      body: `{"Query":"from Orders where Freight > $least","QueryParameters":{"least":1.50},"WaitForNonStaleResults":true,"WaitForNonStaleResultsTimeout":"00:10:00"}`,
    });
    const row = page.getByRole("row", { name: /from Orders where Freight > \$least/ });
    await row.getByText('{"least":1.50}').waitFor();
    await assertAccessible(page);
    const serverPage = await studio.page("#/running-queries", { theme: "dark" });
    await serverPage.getByRole("link", { name: "Northwind" }).waitFor();
    await assertAccessible(serverPage);
    await row.getByRole("button", { name: "Kill" }).click();
    assert.match(await (await pendingResponse).text(), /killed by an operator/);
    await row.getByText("Killed").waitFor();
  });
});

suite("the storage report", () => {
  test("draws areas in proportion to sizes, drills down to trees, and lists open snapshots", async (t) => {
    const studio = await Studio.open(t, { sample: true, args: [`--DataDir=${tempDir(t)}`] });
    const page = await studio.page("#/db/Northwind/storage");
    await page.getByRole("row", { name: /Orders\/ByCompanyName/ }).waitFor();
    await assertAccessible(page);
    await page.getByRole("cell", { name: "Documents", exact: true }).getByRole("link").click();
    await page.getByRole("row", { name: /^Journals/ }).waitFor();

    // The areas of the treemap are proportional to the sizes. This is checked for the journals,
    // within 2% of the whole map. Each box is drawn one pixel smaller than its share, to leave a
    // gap.
    const boxes = await page
      .locator(".map .box:not(.inner)")
      .evaluateAll((list) => list.map((box) => ({ area: (box.offsetWidth + 1) * (box.offsetHeight + 1), name: box.title.split(":")[0] })));
    const { Results } = await studio.call("GET", "/databases/Northwind/debug/storage/report?name=documents");
    const { DataFile, Journals, HeaderBytes } = Results[0].Report;
    const journals = Journals.reduce((sum, f) => sum + f.AllocatedSpaceInBytes, 0);
    const total = DataFile.AllocatedSpaceInBytes + DataFile.BeyondFileInBytes + journals + HeaderBytes;
    const share = boxes.find((b) => b.name === "Journals").area / boxes.reduce((sum, b) => sum + b.area, 0);
    assert.ok(Math.abs(share - journals / total) < 0.02, `journals have ${journals} of ${total} bytes, and ${share} of the map`);

    await page.getByRole("cell", { name: "documents", exact: true }).getByRole("link").click();
    await page.getByLabel("Measure page usage").check();
    await page.getByRole("row", { name: /documents\.etag Tree [\d,]+ \d+ \d+%/ }).waitFor();
    await page.waitForURL(/measured/);
    const secondPage = await studio.page(page.url().split("/studio/")[1], { theme: "dark" });
    await secondPage.getByRole("row", { name: /documents\.etag Tree [\d,]+ \d+ \d+%/ }).waitFor();
    await assertAccessible(secondPage);
    await secondPage.getByRole("link", { name: "Northwind" }).first().click();
    await secondPage.getByRole("row", { name: /Products\/Search/ }).waitFor();
    await secondPage.goto(`${studio.url}/studio/#/storage`);
    await secondPage.getByRole("row", { name: /^Northwind/ }).waitFor();

    // An open snapshot holds back disk space once a later write is made, and the view lists it.
    await studio.call("POST", "/databases/Northwind/snapshots?seconds=30");
    await studio.call("PUT", "/databases/Northwind/docs?id=newer", { Text: "x" });
    await secondPage.goto(`${studio.url}/studio/#/db/Northwind/storage`);
    await secondPage.getByRole("heading", { name: "Clients that hold back disk space" }).waitFor();
    await secondPage.getByRole("row", { name: /^snapshot of a client .* [\d.]+ .?i?B$/ }).waitFor();
    await assertAccessible(secondPage);
  });
});

suite("memory", () => {
  test("is broken down by use and charted, and the server keeps its history", async (t) => {
    const studio = await Studio.open(t, { sample: true, args: [`--DataDir=${tempDir(t)}`] });
    const page = await studio.page("#/memory?minutes=15");
    await page.getByRole("row", { name: /Heap in use/ }).waitFor();
    const { Results } = await studio.call("GET", "/admin/stats/history");
    assert.ok(Results.length > 0 && Results[0].Resident > 0, "the server has no memory history");
    const memory = page.locator("dl div", { hasText: "Server memory" });
    await memory.getByText(/^of [\d.]+ .iB$/).waitFor();
    await page.getByRole("img", { name: "Goroutines over time" }).locator("canvas").waitFor();
    await assertAccessible(page);
    await page.getByRole("button", { name: "Dark theme" }).click();
    await assertAccessible(page);
    await page.getByLabel("Time", { exact: true }).selectOption("Last minute");
    await page.waitForURL(/minutes=1$/);
  });
});

suite("the debug package", () => {
  test("contains the files that it lists", async (t) => {
    const studio = await Studio.open(t, { sample: true });
    await studio.call("PUT", "/admin/databases?name=Shop", { DatabaseName: "Shop" });
    const page = await studio.page("#/debug-package", { theme: "dark" });
    const file = (name) => page.getByRole("cell", { name, exact: true });
    await file("databases/Shop/stats.json").waitFor();
    await page.getByLabel("Shop").check();
    await file("databases/Northwind/stats.json").waitFor({ state: "detached" });
    await file("databases/Shop/stats.json").waitFor();
    await assertAccessible(page);
    const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("link", { name: "Download" }).click()]);
    // A ZIP archive stores file names uncompressed, so they can be found in its bytes.
    const archive = readFileSync(await download.path()).toString("latin1");
    for (const name of await page.locator("td.mono").allInnerTexts()) assert.ok(archive.includes(name), `${name} is missing`);
    assert.ok(!archive.includes("databases/Northwind/"), "the archive contains a database that was not selected");
    await page.goto(`${studio.url}/studio/#/db/Shop/debug-package`);
    await file("io.ndjson").waitFor();
    await page.getByRole("button", { name: "Light theme" }).click();
    await assertAccessible(page);
  });
});

suite("the overview", () => {
  test("updates the document count live, and has a chart of the writes", async (t) => {
    const studio = await Studio.open(t, { sample: true });
    const page = await studio.page("#/db/Northwind/overview");
    const metric = (name) => page.locator("dl div", { hasText: name }).locator("dd");
    await metric("Documents").getByText("1,059").waitFor();
    await studio.call("PUT", "/databases/Northwind/docs?id=notes/1", { Text: "x" });
    await metric("Documents").getByText("1,060").waitFor();
    await page.getByRole("img", { name: "Writes per second" }).locator("canvas").waitFor();
    await assertAccessible(page);
    await page.getByRole("button", { name: "Dark theme" }).click();
    await assertAccessible(page);
  });
});
