import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { suite, test } from "node:test";

import { Server } from "../../../test/e2e/server.mjs";
import { assertAccessible, assertAccessibleInBothThemes, Studio } from "./browser.mjs";

const bell = (page) => page.getByRole("button", { name: /^Notifications/ });
const alertCard = (page, name) => page.getByRole("article", { name });

// breakIndex raises the alert IndexErrors in Northwind, with markup in its text.
const breakIndex = (studio) =>
  studio.call("PUT", "/databases/Northwind/admin/indexes", {
    Indexes: [{ Name: "Broken", Maps: [`map("Regions", (r) => { if (r.Name) throw new Error("<i>no</i>"); return { Name: r.Name }; })`] }],
  });

suite("the notification center", () => {
  test("shows an alert live, and dismisses, postpones and clears it", async (t) => {
    const studio = await Studio.open(t, { sample: true });
    const page = await studio.page("#/databases");
    await bell(page).click();
    await breakIndex(studio);
    const card = alertCard(page, "IndexErrors");
    assert.match(await card.innerText(), /Warning.*Northwind.*Broken.*Cure: \S/s);
    await card.getByText(`rookery index errors ${studio.url}/Northwind`).waitFor();
    assert.equal(await card.getByRole("link", { name: "Open Indexing errors" }).getAttribute("href"), "#/db/Northwind/index-errors");
    assert.equal(await card.locator("i").count(), 0);
    const warningBadge = bell(page).locator('[data-severity="warning"]');
    await warningBadge.waitFor();
    await assertAccessible(page);

    const stored = async () => (await studio.call("GET", "/admin/alerts")).Results.find((a) => a.Name === "IndexErrors");
    await card.getByRole("button", { name: "Dismiss", exact: true }).click();
    await card.waitFor({ state: "detached" });
    assert.equal((await stored()).Dismissed, true);
    await page.getByRole("button", { name: "1 hidden alert" }).click();
    await card.getByRole("button", { name: "Show again" }).click();
    await card.getByRole("button", { name: /^More actions/ }).click();
    await card.getByRole("button", { name: "Postpone 1 day" }).click();
    await card.getByText("Postponed until").waitFor();
    assert.equal(Math.round((Date.parse((await stored()).PostponedUntil) - Date.now()) / 3_600_000), 24);

    await card.getByRole("link", { name: "Manual" }).click();
    await page.getByRole("main").getByRole("heading", { name: "IndexErrors" }).waitFor();
    await bell(page).click();
    await card.getByRole("button", { name: "Show again" }).click();
    await studio.call("DELETE", "/databases/Northwind/indexes?name=Broken");
    await card.waitFor({ state: "detached" });
  });

  test("lets readers see the alerts of their database, and administrators dismiss them", async (t) => {
    const studio = await Studio.open(t, { sample: true, secured: true });
    await breakIndex(studio);
    const cards = {};
    for (const [level, hash] of [
      ["Read", "#/databases"],
      ["Admin", "#/db/Northwind/indexes"],
    ]) {
      const page = await studio.page(hash, { key: (await studio.key(level, { Northwind: level })).Key });
      await bell(page).click();
      cards[level] = alertCard(page, "IndexErrors");
      await cards[level].waitFor();
    }
    assert.equal(await cards.Read.getByRole("button").count(), 0);
    await cards.Admin.getByRole("button", { name: "Dismiss", exact: true }).click();
    await cards.Read.waitFor({ state: "detached" });
  });
});

suite("metrics", () => {
  const chart = (page, title) => page.getByRole("img", { name: `${title} over time` });

  test("charts the node, a database and any other metric", async (t) => {
    const studio = await Studio.open(t, { sample: true });
    const { CountOfDocuments } = await studio.call("GET", "/databases/Northwind/stats");
    const page = await studio.page("#/db/Northwind/metrics");
    await chart(page, "Documents").getByText(CountOfDocuments.toLocaleString("en-US")).waitFor();
    await page.getByRole("link", { name: "Server metrics" }).click();
    await chart(page, "Requests per second").getByText("2xx").waitFor();
    await assertAccessibleInBothThemes(page);
    await page.getByLabel("Metric", { exact: true }).selectOption("cluster_has_leader");
    await page.reload();
    await chart(page, "cluster_has_leader").getByText("1", { exact: true }).waitFor();
  });

  test("sums the rates of counters, also if one has restarted", async (t) => {
    const studio = await Studio.open(t);
    const series = (name, Values) => ({ Name: "requests_total", Type: "counter", Labels: { class: name, code: "2xx" }, Values });
    const json = {
      Node: "A",
      Times: ["2026-01-01T00:00:00Z", "2026-01-01T00:00:05Z"],
      Results: [series("read", [100, 150]), series("write", [900, 10]), series("bulk", [5, null])],
    };
    const page = await studio.page("#/metrics", { prepare: (page) => page.route(/metrics\/history/, (route) => route.fulfill({ json })) });
    await chart(page, "Requests per second").getByText("12", { exact: true }).waitFor();
  });
});

test("the debug package covers all nodes of a cluster", async (t) => {
  const studio = await Studio.open(t);
  const page = await studio.page("#/cluster");
  await Server.start(t, ["--RunInMemory=true", "--join", studio.url]);
  await page.getByRole("heading", { name: "Both nodes are up" }).waitFor();
  await page.goto(`${studio.url}/studio/#/debug-package`);
  const name = await page.locator("td.mono").first().innerText();
  const [download] = await Promise.all([
    page.waitForEvent("download"),
    page.getByRole("link", { name: "Download for all 2 nodes" }).click(),
  ]);
  const archive = readFileSync(await download.path()).toString("latin1");
  for (const tag of ["A", "B"]) assert.ok(archive.includes(`${tag}/${name}`), `${tag}/${name} is missing`);
  await assertAccessible(page);
});
