import assert from "node:assert/strict";
import { test } from "node:test";

import { assertAccessibleInBothThemes, setEditorText, Studio } from "./browser.mjs";

test("a schema is proposed, tried and saved", async (t) => {
  const studio = await Studio.open(t, { sample: true });
  const page = await studio.page("#/db/Northwind/schema-validation");
  const click = (name) => page.getByRole("button", { name, exact: true }).click();
  await page.getByLabel("Collection to add").fill("Orders");
  await click("Add collection");

  await setEditorText(page, "Schema of Orders", '{"properties": {"Freight": {"maximum": 1}}}');
  await click("Try on documents");
  await page.getByText("'Freight': maximum is 1, but").first().waitFor();
  await assertAccessibleInBothThemes(page);

  await click("Propose from documents");
  await click("Try on documents");
  await page.getByText("830 documents checked, 0 invalid.").waitFor();
  await click("Save");
  await page.getByText("Schemas saved.").waitFor();
  const stored = await studio.call("GET", "/databases/Northwind/schema-validation/config");
  const schema = JSON.parse(stored.ValidatorsPerCollection.Orders.Schema);
  assert.ok(schema.required.includes("Freight"));
  assert.deepEqual(schema.properties.Lines.items.properties.Quantity, { type: "number" });
});
