import assert from "node:assert/strict";
import { test } from "node:test";

import { assertAccessible, assertAccessibleInBothThemes, Studio } from "./browser.mjs";

test("a unique constraint is refused for duplicates, added, and removed", async (t) => {
  const studio = await Studio.open(t, { sample: true });
  const page = await studio.page("#/db/Northwind/unique-fields", { expected: (text) => /status of 409/.test(text) });
  const click = (name) => page.getByRole("button", { name }).click();

  await click("New constraint");
  await page.getByLabel("Collection", { exact: true }).fill("Employees");
  await page.getByLabel("Fields, separated by commas").fill("Address.Country");
  await page.getByLabel("Switch Northwind to strict consistency").check();
  await click("Add constraint");
  await page.getByRole("list", { name: "Duplicates" }).getByRole("link").first().waitFor();
  await assertAccessible(page);
  assert.equal((await studio.call("GET", "/databases")).Databases[0].ConsistencyMode, "Available");

  await page.getByLabel("Fields, separated by commas").fill("FirstName, LastName");
  await click("Add constraint");
  await page.getByRole("cell", { name: "Active" }).waitFor();
  await assertAccessibleInBothThemes(page);

  await click("Remove Employees/FirstName+LastName");
  await click("Remove constraint");
  await page.getByText("No unique constraints yet").waitFor();

  for (const hash of ["db/Northwind/overview", "databases"]) {
    await page.goto(`${studio.url}/studio/#/${hash}`);
    await page.getByText("Strict", { exact: true }).waitFor();
  }
});
