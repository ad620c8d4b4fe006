import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { test } from "node:test";

import { assertAccessibleInBothThemes, setEditorText, Studio } from "./browser.mjs";

test("an embeddings task is created, and the query editor completes its search", async (t) => {
  const model = createServer(async (request, response) => {
    const embeddings = (await json(request)).input.map((text) => [1, text.length]);
    response.setHeader("Connection", "close").end(JSON.stringify({ embeddings }));
  }).listen(0, "127.0.0.1");
  t.after(() => model.close());
  await once(model, "listening");
  const studio = await Studio.open(t, { sample: true, args: ["--RunInMemory=true", "--Outgoing.AllowLoopback=true"] });
  const OllamaSettings = { Uri: `http://127.0.0.1:${model.address().port}`, Model: "lengths" };
  await studio.call("PUT", "/databases/Northwind/admin/connection-strings", { Name: "model", Type: "Ai", OllamaSettings });

  const page = await studio.page("#/db/Northwind/etl?type=EmbeddingsGeneration");
  await page.getByLabel("Name", { exact: true }).fill("Product names");
  await page.getByRole("combobox", { name: "Connection" }).selectOption("model");
  await page.getByLabel("Collection").fill("Products");
  await page.getByLabel("Choose the texts with JavaScript").check();
  await page.getByLabel("Script", { exact: true }).fill("embeddings.generate({ Name: 'Buy ' + 'now' })");
  await page.keyboard.press("Control+Enter");
  await page.getByText("Buy now").first().waitFor();
  await page.getByLabel("Choose the texts with JavaScript").uncheck();
  await page.getByLabel("Fields to embed").fill("Name");
  await page.keyboard.press("Control+s");
  await page.getByText("Product names saved.").waitFor();
  assert.equal(await page.getByLabel("Identifier").inputValue(), "product-names");
  await assertAccessibleInBothThemes(page);
  await page.getByRole("tab", { name: "Status" }).click();
  await page.getByRole("cell", { name: "77" }).first().waitFor();

  const query = await studio.page("#/db/Northwind/query");
  await setEditorText(query, "Query", "from Products where ");
  await query.keyboard.type("vec");
  await query.getByRole("option", { name: "vector.search" }).click();
  await query.keyboard.type("embedding.text(Name), 'Tea') limit 3");
  await query.keyboard.press("Control+Enter");
  await query.getByRole("grid", { name: "Results" }).getByText("products/").first().waitFor();
});
