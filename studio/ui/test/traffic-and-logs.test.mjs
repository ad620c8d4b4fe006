import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { connect } from "node:net";
import { suite, test } from "node:test";
import { inflateRawSync } from "node:zlib";

import { assertAccessible, Studio, tempDir } from "./browser.mjs";

// assertAccessibleLightAndDark checks a page in the light theme and then in the dark one. Unlike
// assertAccessibleInBothThemes in browser.mjs, it leaves the page in the dark theme.
const assertAccessibleLightAndDark = async (page) => {
  await assertAccessible(page);
  await page.getByRole("button", { name: "Dark theme" }).click();
  await assertAccessible(page);
};

// requestOrders sends count requests for the 830 orders of the sample data, and waits for the
// responses. The requests are pipelined on one connection, which is the fastest way to send them.
async function requestOrders(url, count) {
  const { hostname, port } = new URL(url);
  const socket = connect(port, hostname);
  const requests = Array.from(
    { length: count },
    (_, i) => `GET /databases/Northwind/docs?id=orders/${(i % 830) + 1}-A HTTP/1.1\r\nHost: ${hostname}\r\n`,
  );
  socket.write(requests.join("\r\n") + "Connection: close\r\n\r\n");
  await once(socket.resume(), "end");
}

suite("traffic", () => {
  test("shows completed requests, and counts, filters and exports them", async (t) => {
    const studio = await Studio.open(t, { sample: true });
    const page = await studio.page("#/traffic?kind=all");
    const grid = page.getByRole("grid", { name: "Requests" });
    const findRow = (text) => grid.getByRole("row").filter({ hasText: text });
    // The page's own request appears in the grid, which shows that the live feed of requests is
    // open.
    await findRow("/databases").first().waitFor();
    await page.getByLabel("Kind").selectOption("Data requests");
    await page.getByText(/^Waiting for data requests/).waitFor();
    // The chart also counts requests from before the page was opened: here, the two that created
    // the database and its sample data.
    await page.getByRole("img", { name: /^2 requests in 1 min/ }).waitFor();

    const sendQuery = (Query) => fetch(`${studio.url}/databases/Northwind/queries`, { method: "POST", body: JSON.stringify({ Query }) });
    for (const id of ["orders/1-A", "companies/3-A", "none"]) await fetch(`${studio.url}/databases/Northwind/docs?id=${id}`);
    await studio.call("PUT", "/databases/Northwind/docs?id=notes/1", { Text: "x".repeat(5000) });
    for (const text of ["from Orders where Freight > 100 order by Freight as double desc", "from Products where", "from Orders limit 3"])
      await sendQuery(text);
    await findRow("from Orders limit 3").waitFor();
    await findRow("from Products where").getByText("400").waitFor();
    assert.match(await findRow("id=notes").innerText(), /PUT\s+201\s.*4\.9 KiB/s);
    await findRow("id=none").getByText("404").waitFor();
    // These are the two earlier requests and the seven above.
    await page.getByRole("img", { name: /^9 requests in 1 min/ }).waitFor();
    await assertAccessibleLightAndDark(page);

    await findRow("from Orders limit 3").click();
    const detailsDialog = page.getByRole("dialog", { name: "POST /databases/Northwind/queries" });
    await detailsDialog.getByText("127.0.0.1").waitFor();
    await assertAccessible(page);
    assert.match(
      await detailsDialog.getByRole("link", { name: "Open this query" }).getAttribute("href"),
      /^#\/db\/Northwind\/query\?q=from\+Orders\+limit\+3$/,
    );
    await page.keyboard.press("Escape");

    await page.getByLabel("Kind").selectOption("Failed");
    await findRow("id=notes").waitFor({ state: "detached" });
    await findRow("from Products where").waitFor();
    assert.equal(await grid.getByRole("row").count(), 2); // the header and the invalid query; a 404 is not a failure
    await page.getByLabel("Kind").selectOption("Data requests");
    await page.getByLabel("Filter").fill("LIMIT 3");
    const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("button", { name: "Export" }).click()]);
    const exportedLine = readFileSync(await download.path(), "utf8").trim();
    assert.equal(JSON.parse(exportedLine).CustomInfo, "from Orders limit 3"); // JSON.parse fails if there are several lines

    // An export can be imported again, and filtered like live traffic.
    await page.getByLabel("Filter").fill("");
    const [fullDownload] = await Promise.all([page.waitForEvent("download"), page.getByRole("button", { name: "Export" }).click()]);
    const buffer = readFileSync(await fullDownload.path());
    const filePage = await studio.page("#/traffic");
    const importFile = (buffer) =>
      filePage.getByLabel("Import").setInputFiles({ name: "traffic.ndjson", mimeType: "application/x-ndjson", buffer });
    await importFile(buffer);
    await filePage.getByRole("img", { name: /^7 requests in / }).waitFor();
    // A new request reaches the live page, but not the page that shows the file: that page still
    // has the file's seven requests, of which three are queries.
    await sendQuery("from Regions limit 3");
    await findRow("from Regions limit 3").waitFor();
    await assertAccessibleLightAndDark(filePage);
    await filePage.getByLabel("Kind").selectOption("Queries");
    await filePage.getByText("3 of 7").waitFor();
    await importFile(buffer.subarray(0, -20));
    await filePage.getByText("Line 7 of the file is damaged.").first().waitFor();
    await filePage.getByRole("button", { name: "Close file" }).click();
    await filePage.getByText("Waiting for data requests").waitFor();
    await page.getByLabel("Filter").fill("LIMIT 3");

    // The URL holds the filter, so it opens the same view in another page. A paused page does not
    // show new requests.
    await page.waitForURL(/LIMIT/); // the URL is updated a moment later
    const secondPage = await studio.page(page.url().split("/studio/")[1]);
    assert.equal(await secondPage.getByLabel("Filter").inputValue(), "LIMIT 3");
    await page.getByRole("button", { name: "Pause" }).click();
    await sendQuery("from Companies limit 3");
    await secondPage.getByRole("row", { name: /from Companies/ }).waitFor();
    assert.equal(await findRow("from Companies").count(), 0);
  });

  test("keeps scrolled rows in place, and retains no more rows than its limit", async (t) => {
    const studio = await Studio.open(t, { sample: true });
    const page = await studio.page("#/db/Northwind/traffic");
    const grid = page.getByRole("grid", { name: "Requests" });
    const loadDocument = async (id, times = 1) => {
      for (let i = 0; i < times; i++) await fetch(`${studio.url}/databases/Northwind/docs?id=${id}`);
    };
    while (!(await grid.isVisible())) await loadDocument("first"); // until the feed is open
    await loadDocument("early", 50);
    await loadDocument("newest"); // requests are reported in order, so this one marks the end
    await grid.getByText("id=newest").waitFor();
    // The newest request is at the top, so End scrolls to the oldest one.
    await grid.press("End");
    await grid.getByText("id=first").first().waitFor();
    const textBefore = await grid.innerText();
    await loadDocument("late");
    await page.getByText("1 new above").waitFor();
    assert.equal(await grid.innerText(), textBefore);
    await grid.press("Home");
    await grid.getByText("id=late").waitFor();

    // The view keeps at most 5,000 requests. Fill it, and check that one more does not raise the
    // total.
    const limitLabel = page.getByText("of 5,000");
    while (!(await limitLabel.isVisible())) await requestOrders(studio.url, 1000);
    await loadDocument("last");
    await grid.getByText("id=last").waitFor();
    await limitLabel.waitFor();
  });
});

suite("the log", () => {
  test("is followed live, filtered and downloaded, and its level is changed", async (t) => {
    const studio = await Studio.open(t, { sample: true, args: [`--DataDir=${tempDir(t)}`] });
    // The test compacts the database to produce a log line. The database is unavailable meanwhile,
    // so requests of the page may get status 503.
    const page = await studio.page("#/db/Northwind/logs", { expected: (text) => text.includes("503") });
    const grid = page.getByRole("grid", { name: "Log" });
    const compactedRow = grid.getByRole("row", { name: /Info database compacted db Northwind/ });
    // The server logged its memory limit before the page was opened. The line belongs to no
    // database.
    await grid.getByRole("row", { name: /memory limit/ }).waitFor();
    await studio.call("POST", "/admin/compact", { DatabaseName: "Northwind", Documents: true });
    await compactedRow.waitFor();
    await assertAccessibleLightAndDark(page);
    await page.getByLabel("Only Northwind").check();
    await grid.getByRole("row", { name: /memory limit/ }).waitFor({ state: "detached" });
    await compactedRow.click();
    await page.getByRole("dialog", { name: "database compacted" }).getByText("bytes_before").waitFor();
    await assertAccessible(page);
    await page.keyboard.press("Escape");
    await page.getByLabel("Level", { exact: true }).selectOption("Errors");
    await page.getByText("No lines match.").waitFor();
    await page.getByLabel("Level", { exact: true }).selectOption("All levels");
    await page.getByLabel("Filter").fill("COMPACTED");
    await compactedRow.waitFor();

    await page.getByRole("button", { name: "Log level: errors" }).click();
    await page.getByLabel("Everything", { exact: true }).check();
    await assertAccessible(page);
    await page.getByRole("button", { name: "Change" }).click();
    await page.getByRole("button", { name: "Log level: everything" }).waitFor();
    assert.equal((await studio.call("GET", "/admin/logs/configuration")).CurrentMode, "Information");

    const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("link", { name: "Download" }).click()]);
    const archive = readFileSync(await download.path());
    // The download is a ZIP archive. Its first file starts after a header of 30 bytes, a name and
    // an extra field, whose lengths are at the offsets 26 and 28.
    const text = inflateRawSync(archive.subarray(30 + archive.readUInt16LE(26) + archive.readUInt16LE(28))).toString();
    assert.match(text, /msg="database compacted"/);
  });
});
