import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { suite, test } from "node:test";

import { BINARY } from "../../../test/e2e/server.mjs";
import { assertAccessible, Studio, tempDir } from "./browser.mjs";

// TRACKS lists the event types of each track, from top to bottom. The timeline draws each track of
// a storage environment in its own horizontal lane.
const TRACKS = [
  ["JournalWrite", "JournalFill"],
  ["Flush", "DataWrite", "DataGrow"],
  ["Sync", "HeaderWrite"],
];

// fetchEvents returns the events that the server has kept for the documents environment.
async function fetchEvents(studio) {
  const { Environments } = await studio.call("GET", "/databases/Northwind/debug/io-metrics");
  return Environments[0].Files.flatMap((f) => f.Recent);
}

// paintedColumns returns the width of the canvas for the documents environment, and for each lane
// the x coordinates that are painted in its bottom row of pixels. A pixel has four bytes, of which
// the last is its opacity.
const paintedColumns = (page) =>
  page.locator('canvas[data-name="documents"]').evaluate((canvas) => {
    const laneHeight = 20;
    const { width } = canvas;
    const lanes = [0, 1, 2].map((i) => {
      const { data } = canvas.getContext("2d").getImageData(0, (i + 1) * laneHeight - 1, width, 1);
      return Array.from({ length: width }, (_, x) => x).filter((x) => data[x * 4 + 3] > 0);
    });
    return { width, lanes };
  });

suite("the I/O timeline", () => {
  test("names the cause of the longest write stalls", async (t) => {
    const studio = await Studio.open(t, { sample: true });
    const page = await studio.page("#/db/Northwind/io");
    const Text = "x".repeat(1000);
    // One transaction of 20 MB takes far more than the 10 ms from which a write counts as a stall.
    const Commands = Array.from({ length: 20_000 }, (_, i) => ({ Type: "PUT", Id: `notes/${i}`, Document: { Text } }));
    await studio.call("POST", "/databases/Northwind/bulk_docs", { Commands });
    const { Stalls } = await studio.call("GET", "/databases/Northwind/debug/perf-metrics");
    assert.ok(Stalls.some((s) => s.Size > 20_000_000));
    const row = page
      .getByRole("table", { name: "Longest write stalls" })
      .getByRole("row")
      .filter({ hasText: /\d MB|\d MiB/ });
    await row.first().getByRole("button").click();
    await page.waitForURL(/at=/);
    // Which cause the server infers depends on what else the machine is doing.
    const causes = /Large transaction|Flush|Sync|New journal|Index|Data file growth|Backpressure|Slow disk|Garbage collection|CPU/;
    assert.match(await row.first().innerText(), causes);
    await assertAccessible(page);
  });

  test("draws each disk operation at its time", async (t) => {
    const studio = await Studio.open(t, { sample: true, args: [`--DataDir=${tempDir(t)}`] });
    const page = await studio.page("#/db/Northwind/io?span=20");
    await page.getByRole("row", { name: /^Documents [1-9]/ }).waitFor();
    for (let i = 0; i < 20; i++) await studio.call("PUT", `/databases/Northwind/docs?id=notes/${i}`, { Text: "x".repeat(2000 * i) });
    await page
      .getByRole("img", { name: /Orders/ })
      .first()
      .waitFor(); // the timeline row of an index
    // "Show all" covers only the events that have reached the page.
    const writes = (await fetchEvents(studio)).filter((e) => e.Type === "JournalWrite").length;
    await page.getByRole("row", { name: new RegExp(`^Documents ${writes} `) }).waitFor();
    await assertAccessible(page);
    await page.getByRole("button", { name: "Show all" }).click();
    await page.getByRole("button", { name: "Resume" }).waitFor();
    await page.waitForURL(/at=/);
    await page.reload(); // the URL now names this time, so the page loads the history up to it
    await page.getByRole("row", { name: /^Documents [1-9]/ }).waitFor();

    // The URL gives the visible range: "at" is its end in Unix milliseconds, and "span" its length
    // in seconds. Compute which pixel columns the events cover, and compare them with the canvas.
    const query = new URLSearchParams(page.url().split("?")[1]);
    const to = Number(query.get("at"));
    const from = to - Number(query.get("span")) * 1000;
    const events = (await fetchEvents(studio)).map((e) => ({ ...e, at: Date.parse(e.Start) })).filter((e) => e.at + e.Duration < to - 1);
    const { width, lanes } = await paintedColumns(page);
    const column = (ms) => Math.floor(((ms - from) / (to - from)) * width);
    TRACKS.forEach((types, i) => {
      const wanted = new Set();
      for (const e of events.filter((e) => types.includes(e.Type))) {
        for (let x = column(e.at); x <= column(e.at + e.Duration); x++) wanted.add(x);
      }
      // Allow a difference of one column, because the page has times in microseconds, whereas
      // Date.parse keeps only milliseconds.
      const near = (x, set) => [x - 1, x, x + 1].some((x) => set.has(x));
      assert.ok(wanted.size > 0, `no events to draw for ${types}`);
      assert.deepEqual(
        [...wanted].filter((x) => !near(x, new Set(lanes[i]))),
        [],
        `${types}: columns that should be painted`,
      );
      assert.deepEqual(
        lanes[i].filter((x) => !near(x, wanted)),
        [],
        `${types}: columns that should be empty`,
      );
    });
    const journal = events.filter((e) => e.Type === "JournalWrite");
    await page.getByRole("row", { name: new RegExp(`^Documents ${journal.length} `) }).waitFor();

    // The command line can read the exported file, and the view can import it again.
    const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("button", { name: "Export" }).click()]);
    const file = path.join(tempDir(t), "io.ndjson");
    await download.saveAs(file);
    assert.match(execFileSync(BINARY, ["inspect", "io", file], { encoding: "utf8" }), new RegExp(`JournalWrite +${journal.length} `));
    await page.getByLabel("Import").setInputFiles(file);
    await page.getByText("Recording of Northwind").waitFor();
    assert.deepEqual(
      (await paintedColumns(page)).lanes.map((l) => l.length > 0),
      [true, true, true],
    );
    // A truncated file is reported.
    writeFileSync(file, readFileSync(file, "utf8").slice(0, -20));
    await page.getByLabel("Import").setInputFiles(file);
    await page.getByText("The file is incomplete.").first().waitFor();
  });

  test("pans by keyboard and pointer, and a link restores the range", async (t) => {
    const studio = await Studio.open(t, { sample: true, args: [`--DataDir=${tempDir(t)}`] });
    // This query creates an auto-index with a long name, for the check of the width below.
    const Query = "from Orders where Freight > 100 and Lines.Discount > 0.1 and ShipTo.Country = 'Spain'";
    await studio.call("POST", "/databases/Northwind/queries", { Query });
    const page = await studio.page("#/io", { theme: "dark" });
    await page.getByRole("row", { name: /^Documents [1-9]/ }).waitFor();
    await page.getByRole("group", { name: /Timeline/ }).focus();
    await page.keyboard.press("Home");
    await page.waitForURL(/at=/);
    await page.reload();
    const metricsRow = page.getByRole("row", { name: /^Documents [1-9]/ });
    const metricsText = (await metricsRow.innerText()).replace(/\s+/g, " ");
    const savedUrl = page.url();
    await assertAccessible(page);
    // A long name wraps, so the page is no wider than the window.
    const spareWidth = () => page.locator(".body").evaluate((body) => body.clientWidth - body.scrollWidth);
    assert.equal(await spareWidth(), 0);

    const waitForRangeChange = async (act) => {
      const before = page.url();
      await act();
      await page.waitForURL((url) => url.href !== before);
    };
    await page.getByRole("group", { name: /Timeline/ }).focus();
    for (const key of ["+", "ArrowLeft", "ArrowRight", "-"]) await waitForRangeChange(() => page.keyboard.press(key));
    await page.locator("canvas").first().hover();
    await waitForRangeChange(() => page.mouse.wheel(0, 200));
    await waitForRangeChange(async () => {
      await page.mouse.down();
      await page.mouse.move(900, 200, { steps: 3 });
      await page.mouse.up();
    });
    await waitForRangeChange(() => page.keyboard.press("End"));
    await page.getByRole("button", { name: "Pause" }).waitFor();
    const secondPage = await studio.page(savedUrl.split("/studio/")[1]);
    await secondPage.getByRole("row", { name: metricsText }).waitFor();
  });
});
