import assert from "node:assert/strict";
import { test } from "node:test";

import { assertAccessibleInBothThemes, Studio } from "./browser.mjs";

const isFocusedInView = (heading) =>
  heading.evaluate((h) => h === document.activeElement && h.getBoundingClientRect().bottom < innerHeight);

test("the manual", async (t) => {
  const studio = await Studio.open(t, { sample: true });

  await t.test("opens at the current view's section, and is loaded on demand", async () => {
    const requestedUrls = [];
    const page = await studio.page("#/db/Northwind/time-series", {
      prepare: (page) => page.on("request", (r) => requestedUrls.push(r.url())),
    });
    const article = page.getByRole("article");
    const assertAtHeading = async (name) => {
      const heading = article.getByRole("heading", { name, exact: true }).and(page.locator(":focus"));
      assert.ok(await isFocusedInView(heading), `${name} is not in view`);
    };
    await page.getByText("No policies yet").waitFor();
    assert.ok(!requestedUrls.some((url) => /\/manual\/|\/Manual-/.test(url)), "the manual was loaded before it was opened");
    await page.getByRole("link", { name: "Help" }).click();
    await assertAtHeading("Time series");
    await assertAccessibleInBothThemes(page);

    await article.getByRole("link", { name: "guides", exact: true }).click();
    await assertAtHeading("First steps");
    const list = page.getByRole("navigation", { name: "Pages of the manual" });
    assert.deepEqual((await list.locator("summary").allInnerTexts()).slice(0, 5), [
      "Start",
      "Develop",
      "Integrate",
      "Operate",
      "Reference",
    ]);
    await page.getByLabel("Search the manual").fill("VERSIONING credentials"); // in no heading
    await list.getByRole("link", { name: "Protection against ransomware", exact: true }).first().waitFor();
    await assertAccessibleInBothThemes(page);
    await page.getByLabel("Search the manual").fill("retention");
    await list.getByRole("link", { name: "Retention", exact: true }).first().click();
    await assertAtHeading("Retention");
    assert.match(page.url(), /#\/db\/Northwind\/manual\?page=operate%2Fbackup.md&at=retention$/);
    for (const _ of ["First steps", "Time series", "the view"]) await page.goBack();
    await page.getByText("No policies yet").waitFor();
    assert.deepEqual(
      requestedUrls.filter((url) => !url.startsWith(studio.url)),
      [],
    );

    // While the view has unsaved changes, the help opens in a new tab, so that they are kept.
    await page.getByRole("button", { name: "Add names" }).click();
    const [tab] = await Promise.all([page.context().waitForEvent("page"), page.getByRole("link", { name: "Help" }).click()]);
    await tab.getByRole("article").getByRole("heading", { name: "Time series" }).waitFor();
    await page.getByText("Unsaved").waitFor();
  });

  await t.test("has every page, and every link in it leads to a heading", async () => {
    const pages = await studio.call("GET", "/studio/manual/contents.json");
    const page = await studio.page("#/manual");
    // targets holds every page and heading, as "PATH#ANCHOR". links maps the target of each link,
    // in the same form, to a page that contains the link.
    const [targets, links] = [new Set(), new Map()];
    for (const { Path, Headings } of pages) {
      await page.evaluate((to) => (location.hash = to), `#/manual?${new URLSearchParams({ page: Path })}`);
      await page.locator(`article[data-page="${Path}"]`).waitFor();
      const { anchors, hashes } = await page.getByRole("article").evaluate((article) => ({
        anchors: [...article.querySelectorAll("[data-anchor]")].map((h) => h.dataset.anchor),
        hashes: [...article.querySelectorAll("a[href^='#']")].map((a) => a.hash),
      }));
      assert.equal(anchors.length, Headings.length, `headings of ${Path}`);
      for (const anchor of ["", ...anchors]) targets.add(`${Path}#${anchor}`);
      for (const to of hashes.map((hash) => new URLSearchParams(hash.split("?")[1])))
        links.set(`${to.get("page")}#${to.get("at") ?? ""}`, Path);
    }
    assert.ok(links.size > 100, `only ${links.size} links`);
    assert.deepEqual(
      [...links].filter(([to]) => !targets.has(to)),
      [],
    );
  });

  await t.test("shows markup as text, and says when a page is missing", async () => {
    const body =
      "# T\n\n<!-- hidden -->\n\n<img src=x onerror=alert(1)>\n\n[run](javascript:alert(1)) [up](../../README.md) `<b>` &lt;i&gt;";
    // rql.md is the address that the page had in an earlier release.
    const page = await studio.page("#/manual?page=rql.md", {
      prepare: (page) => page.route("**/manual/develop/queries.md", (route) => route.fulfill({ body })),
    });
    const article = page.getByRole("article");
    await article.getByText("run up <b> <i>").waitFor();
    assert.match(await article.innerText(), /^T\s+<img src=x onerror=alert\(1\)>\s+run/);
    assert.equal(await article.locator("a, img, b, i").count(), 0);
    await page.evaluate(() => (location.hash = "#/manual?page=../index.html"));
    await page.getByText("The manual has no page “../index.html”.").waitFor();
  });

  await t.test("is linked from the descriptions of settings, and lists its pages on a phone", async () => {
    const page = await studio.page("#/settings?filter=Backup.LocalRootPath", { width: 390 });
    await page.getByRole("row").getByRole("link", { name: "backup", exact: true }).click();
    await page.getByRole("heading", { name: "Backup and restore" }).waitFor();
    await page.getByRole("button", { name: "All pages" }).click();
    await page.getByRole("link", { name: "Production checklist" }).click();
    await page.getByRole("heading", { name: "Production checklist" }).waitFor();
    await assertAccessibleInBothThemes(page);
  });
});
