import assert from "node:assert/strict";
import { suite, test } from "node:test";

import { Server } from "../../../test/e2e/server.mjs";
import { assertAccessibleInBothThemes, intercept, Studio, tempDir } from "./browser.mjs";
import { VIEWS, viewHash, visit } from "./views.mjs";

const openPlayground = (t, ...args) => Studio.open(t, { args: ["--playground", "--RunInMemory=true", ...args] });
const isRateLimited = (text) => text.includes("429");
const databaseNames = async (studio) => (await studio.call("GET", "/databases")).Databases.map((d) => d.Name);

suite("the playground", () => {
  // A denied or rate-limited request would be an error on the console, and fail the test.
  test("offers only what is allowed, and stays within the rate limit", async (t) => {
    const studio = await openPlayground(t);
    const page = await studio.page("#/db/Northwind/documents");
    await page
      .getByRole("timer")
      .getByText(/^59:\d\d$/)
      .waitFor();
    await page.locator("footer").getByText("3 indexes").waitFor();
    await assertAccessibleInBothThemes(page);

    const menu = page.getByRole("navigation", { name: "Views" }).getByRole("listitem");
    assert.deepEqual(await menu.allInnerTexts(), [
      "Overview",
      "Documents",
      "Query",
      "Indexes",
      "Import & export",
      "Tasks",
      "Settings",
      "Databases",
    ]);
    const denied = page.getByRole("heading", { name: "This view isn't part of the playground" });
    const offered = [];
    for (const view of VIEWS.filter((v) => !v.parentPath)) {
      await page.evaluate((to) => (location.hash = to), viewHash(view));
      await page.locator("header").getByRole("heading", { level: 1, name: view.title, exact: true }).waitFor();
      if (await denied.isVisible()) continue;
      await visit(page, view);
      offered.push(view.path);
    }
    assert.ok(offered.includes("patch") && !offered.includes("logs"), String(offered));
    await page.goto(`${studio.url}/studio/#/db/Northwind/document?id=orders/1-A`);
    await page.getByText("Change vector").waitFor();
    await page.getByRole("button", { name: "Search" }).click();
    await page.keyboard.press("Escape");

    await page.goto(`${studio.url}/studio/#/databases`);
    await page.getByRole("button", { name: "New database" }).click();
    assert.equal(await page.getByText(/Encrypt|Compact|Disable|backup|Not secured/i).count(), 0);
    await page.getByRole("dialog").getByLabel("Name").fill("Shop");
    await page.getByRole("button", { name: "Create", exact: true }).click();
    await page.waitForURL(/Shop/);
    await page.goto(`${studio.url}/studio/#/databases`);
    const row = page.getByRole("row").filter({ hasText: "Shop" });
    await row.getByRole("button", { name: "Delete" }).click();
    await page.getByLabel(/Type Shop/).fill("Shop");
    await page.getByRole("button", { name: "Delete database" }).click();
    await row.waitFor({ state: "detached" });
  });

  test("repeats a request that exceeded the rate limit", async (t) => {
    const studio = await openPlayground(t);
    const page = await studio.page("#/databases", { expected: isRateLimited });
    await intercept(page, /sample-data/, (route) => route.fulfill({ status: 429 }), { times: 1 });
    await page.getByRole("button", { name: "New sample database" }).click();
    await page.waitForURL(/Northwind2/);
  });

  test("announces a reset, and leaves the erased database", async (t) => {
    const studio = await openPlayground(t, "--Playground.ResetInSec=8");
    const page = await studio.page("#/databases", { expected: (text) => /503|WebSocket/.test(text) });
    await page.getByText("The playground was reset.").waitFor();
    await studio.call("PUT", "/admin/databases?name=Shop");
    await page.goto(`${studio.url}/studio/#/db/Shop/documents`);
    await page.waitForURL(/#\/databases/);
    assert.deepEqual(await databaseNames(studio), ["Northwind"]);
  });

  test("starts fresh after a crash", async (t) => {
    const args = ["--playground", `--DataDir=${tempDir(t)}`];
    const studio = new Studio();
    for (const _ of ["first start", "after the crash"]) {
      const server = await Server.start(t, args);
      studio.url = server.url;
      assert.deepEqual(await databaseNames(studio), ["Northwind"]);
      await studio.call("PUT", "/admin/databases?name=Shop");
      await server.kill();
    }
  });
});
