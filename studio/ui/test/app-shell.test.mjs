// Tests for what surrounds the views of a database: the first use of an empty server, the list of
// databases, and the app shell (header, menu, search and notifications).

import assert from "node:assert/strict";
import { suite, test } from "node:test";

import { assertAccessible, intercept, skipInMainRun, Studio, tempDir } from "./browser.mjs";

suite("first use", () => {
  test("an empty server offers a new database or the sample data", async (t) => {
    const studio = await Studio.open(t);
    const page = await studio.page();
    await page.getByRole("heading", { name: "No databases yet" }).waitFor();
    await assertAccessible(page);
    await page.getByRole("button", { name: "Use sample data" }).click();
    await page.getByRole("button", { name: /Database Northwind/ }).waitFor();
    // The footer shows the document count of the sample data, which is a little over 1,000.
    await page.getByText("1,0", { exact: false }).first().waitFor();
    assert.match(page.url(), /#\/db\/Northwind\/documents$/);
  });
});

suite("databases", () => {
  test("a database is created, encrypted, disabled, enabled, compacted and deleted", async (t) => {
    const studio = await Studio.open(t, { args: ["--Security.UnsecuredEncryption.Allowed=true", `--DataDir=${tempDir(t)}`] });
    // statistics may be requested while the database closes
    const page = await studio.page("", { expected: (text) => text.includes("503") });
    const createButton = page.getByRole("button", { name: "Create database" });
    await createButton.press("Enter");
    await page.keyboard.type("Shelf"); // the first field has the focus
    assert.equal(await page.getByLabel("Name").inputValue(), "Shelf");
    await page.keyboard.press("Escape");
    assert.ok(await createButton.evaluate((button) => button === document.activeElement), "the focus did not return to the button");
    await createButton.click();
    await page.getByLabel("Name").fill(" Shop ");
    await page.getByLabel("Encrypt at rest").check();
    assert.match(await page.locator("code.key").innerText(), /^[A-Za-z0-9+/]{43}=$/);
    assert.ok(
      await page.getByRole("button", { name: "Create", exact: true }).isDisabled(),
      "Create must be disabled until the key is saved",
    );
    await page.getByLabel("I have saved the key in a safe place").check();
    await page.getByRole("button", { name: "Create", exact: true }).click();
    await page.getByRole("button", { name: /Database Shop/ }).waitFor();

    await page.goto(`${studio.url}/studio/#/databases`);
    const row = page.getByRole("row", { name: /Shop/ });
    await row.getByLabel("Encrypted").waitFor();
    await assertAccessible(page);
    // Mock the size on disk: 5 MiB until the page requests the compaction, and 1 MiB afterward.
    let size = 5 << 20;
    await intercept(page, /Shop\/stats/, async (route) => {
      const response = await route.fetch();
      const stats = await response.json();
      if (response.ok()) stats.SizeOnDisk.SizeInBytes = size;
      await route.fulfill({ response, json: stats });
    });
    page.on("request", (request) => request.url().endsWith("/admin/compact") && (size = 1 << 20));
    await row.getByRole("button", { name: "Compact" }).click();
    await page
      .getByText("Shop compacted from 5.0 MiB to 1.0 MiB.") // the mocked sizes, which the list shows too
      .first()
      .waitFor();
    await page.unrouteAll({ behavior: "wait" });
    await row.getByRole("button", { name: "Disable" }).click();
    await row.getByText("Disabled").waitFor();
    await row.getByRole("button", { name: "Enable" }).click();
    await row.getByText("Online").waitFor();
    await row.getByRole("button", { name: "Delete" }).click();
    const deleteButton = page.getByRole("button", { name: "Delete database" });
    assert.ok(await deleteButton.isDisabled(), "Delete must be disabled until the name is typed");
    await page.getByLabel(/Type Shop/).fill("Shop");
    await deleteButton.click();
    await page.getByRole("heading", { name: "No databases yet" }).waitFor();

    await page.getByRole("button", { name: /^Notifications/ }).click();
    const notifications = page.getByRole("complementary", { name: "Notifications" });
    await assertAccessible(page);
    await notifications.getByRole("button", { name: "Dismiss all" }).click();
    await notifications.getByText("Shop compacted").waitFor({ state: "detached" });
  });
});

suite("the app shell", () => {
  test("a rejected request shows the server's message", async (t) => {
    const studio = await Studio.open(t);
    const page = await studio.page("", { expected: (text) => text.includes("400") });
    await page.getByRole("button", { name: "Create database" }).click();
    // This makes the dialog request an encryption key, which a server without TLS refuses.
    await page.getByLabel("Encrypt at rest").click();
    await page.getByRole("alert").getByText("this server has no TLS").waitFor();
  });

  test("keyboard search, the theme, the database switcher, notifications and the menu work", skipInMainRun, async (t) => {
    const studio = await Studio.open(t, { sample: true });
    const page = await studio.page("#/databases?filter=south", { theme: "dark" });
    await page.getByText("No databases match “south”.").waitFor();
    await page.getByLabel("Filter by name").fill("");
    await page.getByRole("link", { name: "Northwind" }).waitFor();
    await assertAccessible(page);
    await page.keyboard.press("Control+k");
    await page.keyboard.type("north");
    await page.keyboard.press("Enter");
    await page.waitForURL(/#\/db\/Northwind\/documents/);
    await page.keyboard.press("Control+k");
    await page.keyboard.type("orders/830");
    await page.getByRole("option", { name: "orders/830-A" }).waitFor();
    await assertAccessible(page);
    await page.keyboard.press("Escape");
    await page.keyboard.press("?");
    await page.getByRole("dialog", { name: "Keyboard shortcuts" }).getByText("Show keyboard shortcuts").waitFor();
    await assertAccessible(page);
    await page.keyboard.press("Escape");
    assert.equal(await page.locator("html").getAttribute("data-theme"), "dark");
    await page.getByRole("button", { name: "Light theme" }).click();
    await page.reload();
    assert.equal(await page.locator("html").getAttribute("data-theme"), "light");

    // Clicking the database name offers the other databases. After the user leaves a database, its
    // view must not send requests with an empty database name.
    const requestedUrls = [];
    const other = await studio.page("#/db/Northwind/documents", {
      prepare: (page) => page.on("request", (request) => requestedUrls.push(request.url())),
    });
    await other
      .getByRole("row", { name: /employees/ })
      .first()
      .waitFor();
    await other.getByRole("button", { name: /switch database/ }).click();
    assert.deepEqual(await other.getByRole("option").allInnerTexts(), ["Northwind\nDatabase"]);
    await other.keyboard.press("Escape");
    await other.getByRole("link", { name: "Databases" }).click();
    await other.getByRole("row", { name: /Northwind/ }).waitFor();
    assert.deepEqual(
      requestedUrls.filter((url) => url.includes("/databases//")),
      [],
    );

    const notifications = other.getByRole("complementary", { name: "Notifications" });
    await other.getByRole("button", { name: /^Notifications/ }).click();
    await notifications.getByRole("heading", { name: "Notifications" }).waitFor();
    await assertAccessible(other);
    await other.getByRole("heading", { name: "Databases" }).click();
    await notifications.waitFor({ state: "hidden" });

    // The whole menu fits in a small window, and the address of a tab selects its section.
    const smallPage = await studio.page("#/db/Northwind/debug-package", { width: 1280, height: 600 });
    const menu = smallPage.getByRole("navigation", { name: "Views" });
    const tabs = smallPage.getByRole("navigation", { name: "Section tabs" });
    assert.equal(await tabs.locator("[aria-current]").innerText(), "Debug package");
    assert.equal(await menu.locator("[aria-current]").innerText(), "Diagnostics");
    assert.equal(await menu.getByRole("listitem").count(), 12);
    assert.ok(await menu.evaluate((nav) => nav.scrollHeight <= nav.clientHeight), "the menu needs scrolling");
  });
});
