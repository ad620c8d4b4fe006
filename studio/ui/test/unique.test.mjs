import { test } from "node:test";

import { assertAccessible, assertAccessibleInBothThemes, Studio } from "./browser.mjs";

test("a unique constraint is refused for duplicates, added, and removed", async (t) => {
  const studio = await Studio.open(t, { sample: true });
  await studio.call("PUT", "/databases/Northwind/admin/configuration/settings", { "Consistency.Mode": "Strict" });
  const page = await studio.page("#/db/Northwind/unique-fields", { expected: (text) => /status of 409/.test(text) });
  const click = (name) => page.getByRole("button", { name }).click();

  await click("New constraint");
  await page.getByLabel("Collection", { exact: true }).fill("Employees");
  await page.getByLabel("Fields, separated by commas").fill("Address.Country");
  await click("Add constraint");
  await page.getByRole("list", { name: "Duplicates" }).getByRole("link").first().waitFor();
  await assertAccessible(page);

  await page.getByLabel("Fields, separated by commas").fill("FirstName, LastName");
  await click("Add constraint");
  await page.getByRole("cell", { name: "Active" }).waitFor();
  await assertAccessibleInBothThemes(page);

  await click("Remove Employees/FirstName+LastName");
  await click("Remove constraint");
  await page.getByText("No unique constraints yet").waitFor();
});
