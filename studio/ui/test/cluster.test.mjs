import assert from "node:assert/strict";
import { suite, test } from "node:test";

import { Server } from "../../../test/e2e/server.mjs";
import { assertAccessible, assertAccessibleInBothThemes, Studio } from "./browser.mjs";

suite("cluster", () => {
  test("shows nodes and replicas, adds and removes nodes, and reports a lost node", async (t) => {
    const studio = await Studio.open(t, { sample: true });
    const page = await studio.page("#/cluster", { expected: (text) => /40[09]/.test(text) });
    await page.getByText(`rookery serve --join ${studio.url}`).waitFor();
    await assertAccessibleInBothThemes(page);

    // Node B joins through the command line, and node C is added in the dialog.
    const second = await Server.start(t, ["--RunInMemory=true", "--join", studio.url]);
    await page.getByRole("heading", { name: "Both nodes are up" }).waitFor();
    const third = await Server.start(t, ["--RunInMemory=true"]);
    await page.getByRole("button", { name: "Add node" }).click();
    const dialog = page.getByRole("dialog", { name: "Add node" });
    await dialog.getByLabel("URL").fill("nowhere");
    await dialog.getByRole("button", { name: "Add node" }).click();
    await dialog.getByRole("alert").waitFor();
    await dialog.getByLabel("URL").fill(third.url);
    await dialog.getByRole("button", { name: "Add node" }).click();
    await page.getByRole("heading", { name: "All 3 nodes are up" }).waitFor();

    // A new database has a replica on every node by default. Northwind still has only one.
    const northwind = page.getByRole("row").filter({ hasText: "Northwind" });
    await northwind.getByText("One replica").waitFor();
    await page.goto(`${studio.url}/studio/#/databases`);
    await page.getByRole("button", { name: "New database" }).click();
    await northwind.getByText("One replica").waitFor();
    const createDialog = page.getByRole("dialog", { name: "New database" });
    await createDialog.getByLabel("Replicas").and(page.locator('[max="3"]')).waitFor();
    assert.equal(await createDialog.getByLabel("Replicas").inputValue(), "3");
    await createDialog.getByLabel("Name").fill("Shop");
    await createDialog.getByLabel("Replicas").fill("1");
    await createDialog.getByText("won't survive the loss of its node").waitFor();
    await assertAccessible(page);
    await createDialog.getByLabel("Replicas").fill("2");
    await createDialog.getByRole("radio", { name: "Strict" }).check();
    await createDialog.getByRole("button", { name: "Create" }).click();
    await page.waitForURL(/Shop/);
    assert.deepEqual((await studio.call("GET", "/admin/databases?name=Shop")).Settings, {
      "Consistency.Mode": "Strict",
      "Query.FailOnHints": "AmbiguousName,OpenRange",
    });
    assert.equal((await studio.call("GET", "/admin/databases?name=Shop")).Topology.Members.length, 2);
    await page.goto(`${studio.url}/studio/#/cluster`);

    for (const tag of ["B", "C"]) await studio.call("PUT", `/admin/databases/node?name=Northwind&node=${tag}`);
    await northwind.getByText("Up to date").nth(1).waitFor();
    await northwind.getByText("One replica").waitFor({ state: "detached" });
    await assertAccessibleInBothThemes(page);

    // While B is down, the other replicas of Northwind hold a pending write for it.
    await second.kill();
    await page.getByRole("heading", { name: "Node B does not respond" }).waitFor();
    await page.getByRole("row").filter({ hasText: "Away" }).waitFor();
    await studio.call("PUT", "/databases/Northwind/docs?id=notes/1", { Text: "while B is away" });
    await northwind.getByText(/^1 pending, .+ from A: Node B does not respond\.$/).waitFor();
    await northwind.getByText(/^1 pending, .+ from C: Node B does not respond\.$/).waitFor();
    await page.getByRole("listitem").filter({ hasText: "Node B does not respond" }).waitFor();
    const other = await page.context().newPage(); // every node shows the same status
    await other.goto(`${third.url}/studio/#/cluster`);
    await other.getByRole("heading", { name: "Node B does not respond" }).waitFor();
    await other
      .getByRole("row")
      .filter({ hasText: "Northwind" })
      .getByText(/^1 pending, .+ from A/)
      .waitFor();
    await other.close();
    await assertAccessibleInBothThemes(page);

    // With B down, A alone would be no majority of A and B, so removing C needs a second
    // confirmation.
    await page.getByRole("button", { name: "Remove node C" }).click();
    await page.getByRole("dialog", { name: "Remove node C?" }).getByRole("textbox").fill("C");
    await page.keyboard.press("Enter");
    const warningDialog = page.getByRole("dialog", { name: "Remove node C anyway?" });
    await warningDialog.getByText("would lose its majority").waitFor();
    await assertAccessible(page);
    await warningDialog.getByRole("button", { name: "Cancel" }).click();

    await page.getByRole("button", { name: "Remove node B" }).click();
    const confirmDialog = page.getByRole("dialog", { name: "Remove node B?" });
    await confirmDialog.getByRole("textbox").fill("B");
    await confirmDialog.getByRole("button", { name: "Remove node" }).click();
    await page.getByRole("heading", { name: "Both nodes are up" }).waitFor();
    assert.equal(await page.getByTitle("Node B").count(), 0);
  });
});
