import assert from "node:assert/strict";
import { test } from "node:test";

import { assertAccessibleInBothThemes, Studio } from "./browser.mjs";

test("the views for the operations, statistics, revisions and settings of a database", async (t) => {
  const studio = await Studio.open(t, { sample: true, args: ["--RunInMemory=true", "--Cluster.OperationTimeoutInSec=17"] });

  await t.test("running operations of any client are listed, and can be canceled", async () => {
    const page = await studio.page("#/db/Northwind/operations?state=InProgress");
    await page.getByText("No operations match.").or(page.getByText("No operations in the last hour")).waitFor();
    const slow = { Query: { Query: "from Orders update { this.Slow = 1 }" } };
    await studio.call("PATCH", "/databases/Northwind/queries?maxOpsPerSec=1", slow);
    const operation = page.getByRole("article", { name: /Patch by query/ });
    await operation.getByRole("progressbar").waitFor();
    await assertAccessibleInBothThemes(page);
    await operation.getByRole("button", { name: "Cancel" }).click();
    await page.getByRole("button", { name: /^Canceled 1/ }).click();
    await operation.getByText(/^Canceled after/).waitFor();
    await page.getByText("Details").click();
    await page.getByText('"Total": 830').waitFor();
  });

  await t.test("statistics update live", async () => {
    const page = await studio.page("#/db/Northwind/statistics", { theme: "dark" });
    await page
      .getByRole("table", { name: "Collections" })
      .getByRole("row", { name: /^Orders 830/ })
      .waitFor();
    await page
      .getByRole("table", { name: "Indexes" })
      .getByRole("row", { name: /Up to date/ })
      .first()
      .waitFor();
    await page
      .getByRole("table", { name: "Change feed consumers" })
      .getByRole("row", { name: /^indexes\/.* Running$/ })
      .first()
      .waitFor();
    await assertAccessibleInBothThemes(page);
    await studio.call("PUT", "/databases/Northwind/docs?id=orders/new", { "@metadata": { "@collection": "Orders" } });
    await page
      .getByRole("table", { name: "Collections" })
      .getByRole("row", { name: /^Orders 831/ })
      .waitFor();
  });

  await t.test("revisions and expiration are configured, and the next write creates a revision", async () => {
    let page = await studio.page("#/db/Northwind/document?id=regions/1-A&tab=revisions");
    await page.getByRole("link", { name: "Configure revisions" }).click();
    await page.getByLabel("Add a collection").selectOption("Regions");
    await page.getByLabel("Revisions to keep: Regions").fill("2");
    await page.getByLabel("Days to keep: Regions").fill("1.5");
    await page.getByLabel("Delete documents when their @expires time has passed").check();
    await assertAccessibleInBothThemes(page);
    await page.getByRole("button", { name: "Save" }).click();
    await page.getByText(/^Saved/).waitFor();
    const { Default, Collections } = await studio.call("GET", "/databases/Northwind/revisions/config");
    const { Disabled, MinimumRevisionsToKeep, MinimumRevisionAgeToKeep } = Collections.Regions;
    assert.deepEqual([Default.Disabled, Disabled, MinimumRevisionsToKeep, MinimumRevisionAgeToKeep], [true, false, 2, "1.12:00:00"]);
    assert.equal((await studio.call("GET", "/databases/Northwind/expiration/config")).Disabled, false);

    await studio.call("PUT", "/databases/Northwind/docs?id=regions/1-A", { Name: "North", "@metadata": { "@collection": "Regions" } });
    page = await studio.page("#/db/Northwind/document?id=regions/1-A&tab=revisions");
    await page.getByRole("button", { name: /Current$/ }).waitFor();
    await page.goto(`${studio.url}/studio/#/db/Northwind/keeping`);
    assert.equal(await page.getByLabel("Days to keep: Regions").inputValue(), "1.5");
  });

  await t.test("saving revisions and expiration keeps what was configured elsewhere", async () => {
    const configure = (path, body) => studio.call("POST", `/databases/Northwind/admin/${path}/config`, body);
    await configure("revisions", { collections: { regions: { minimumRevisionsToKeep: 7 } } });
    const page = await studio.page("#/db/Northwind/keeping");
    assert.equal(await page.getByLabel("Revisions to keep: regions").inputValue(), "7");
    await configure("revisions", { Default: { MinimumRevisionsToKeep: 9 } });
    await page.getByLabel("Refresh documents when").check();
    await page.getByRole("button", { name: "Save" }).click();
    await page.getByText(/^Saved/).waitFor();
    await page.getByLabel("Revisions to keep: regions").fill("8");
    await page.getByRole("button", { name: "Save" }).click();
    await page.getByText("was changed elsewhere").waitFor();
    assert.deepEqual(await studio.call("GET", "/databases/Northwind/revisions/config"), { Default: { MinimumRevisionsToKeep: 9 } });
    assert.equal(await studio.call("GET", "/databases/Northwind/data-archival/config"), null);
  });

  await t.test("settings show their source, and a database can override them", async () => {
    const page = await studio.page("#/settings?filter=timeout+operation", {
      // caused by the invalid value, and by statistics requests while the database reloads
      expected: (text) => /400|503/.test(text),
    });
    // The row has the value, the default and the source of the value.
    await page.getByRole("row", { name: /^Cluster.OperationTimeoutInSec .* 17 15 Command line/ }).waitFor();
    await assertAccessibleInBothThemes(page);
    await page.getByRole("searchbox").fill(""); // check the accessibility of the full list too
    await page.getByRole("row", { name: /^DataDir/ }).waitFor();
    await assertAccessibleInBothThemes(page);

    await page.goto(`${studio.url}/studio/#/db/Northwind/settings`);
    await page
      .locator("tbody tr")
      .first()
      .getByRole("button", { name: /^Change/ })
      .waitFor(); // settings that cannot be changed here come last
    await page.getByRole("button", { name: "Change Patching.MaxStepsForScript" }).click();
    await page.getByLabel("Value for Northwind").fill("many");
    await page.getByRole("button", { name: "Save" }).click();
    await page.getByRole("alert").getByText("is not an integer").waitFor();
    await page.getByLabel("Value for Northwind").fill("10");
    await page.getByRole("button", { name: "Save" }).click();
    await page.getByRole("button", { name: "Reload now" }).click();
    await page.getByText("Northwind reloaded").waitFor();
    await page.getByRole("row", { name: /^Patching.MaxStepsForScript .* 10 10000 This database/ }).waitFor();
    await assertAccessibleInBothThemes(page);
    // A loop of 20 iterations exceeds the new limit of 10 steps.
    const script = { Patch: { Script: "for (let i = 0; i < 20; i++);" } };
    await fetch(`${studio.url}/databases/Northwind/docs?id=orders/1-A`, { method: "PATCH", body: JSON.stringify(script) }).then(
      async (response) => {
        if (!(await response.text()).includes("10 steps")) throw new Error("the setting has no effect");
      },
    );
  });
});
