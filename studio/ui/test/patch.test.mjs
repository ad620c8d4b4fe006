import assert from "node:assert/strict";
import { test } from "node:test";

import { assertAccessibleInBothThemes, Studio, setEditorText } from "./browser.mjs";

test("patches are tested on one document, run on all matches, and canceled", async (t) => {
  const studio = await Studio.open(t, { sample: true });
  const q = "from Orders as o where o.Freight > $least load o.Company as c";
  const page = await studio.page(`#/db/Northwind/patch?q=${encodeURIComponent(q)}&p=${encodeURIComponent('{"least":100}')}`, {
    expected: (text) => text.includes("500"), // caused by the failing script
  });
  const order = (id) => studio.call("GET", `/databases/Northwind/docs?id=${id}`).then(({ Results }) => Results[0]);
  const openRunDialog = async () => {
    await page.getByRole("button", { name: "Run on all…" }).click();
    return page.getByRole("dialog", { name: "Apply the patch?" });
  };

  await setEditorText(
    page,
    "Patch",
    `${q}\nupdate {\n  output("for", c.Name);\n  put("notes/", { Order: id(this) });\n  this.Country = c.Address.Country;\n}`,
  );
  await page.getByLabel("Document to test on").fill("orders/100-A");
  await page.getByRole("button", { name: "Test" }).click();
  await page.getByText("The query matches 290 documents.").waitFor();
  await page.getByRole("textbox", { name: "After" }).getByText('"Country"').last().waitFor();
  await page.locator("pre", { hasText: /^for \w/ }).waitFor(); // the script's output
  await page.getByRole("listitem").getByText("Stores").waitFor();
  await assertAccessibleInBothThemes(page);
  assert.equal((await order("orders/100-A")).Country, undefined, "a test run must not save the patch");

  // If the script fails, the editor marks the position of the error, and the patch never starts.
  await setEditorText(page, "Patch", `from Orders\nupdate {\n  this.Nothing.More = 1;\n}`);
  await openRunDialog();
  await page.getByRole("alert").getByText("line 3").waitFor();
  await page.locator(".cm-lintRange-error").first().waitFor();

  await setEditorText(page, "Patch", `from Orders where Freight > 100\nupdate { this.Heavy = true; }`);
  let dialog = await openRunDialog();
  await dialog.getByRole("button", { name: "Patch 290 documents" }).click();
  await page.getByRole("article").getByText("290 documents processed").waitFor();
  assert.equal((await order("orders/100-A")).Heavy, true);
  const operationIn = (url) => String(url).match(/operation=(\d+)/)?.[1];
  await page.waitForURL(operationIn);
  const finished = operationIn(page.url());

  dialog = await openRunDialog();
  // Throttle the patch, so that there is time to cancel it.
  await dialog.getByLabel("Max documents per second").fill("1");
  await dialog.getByRole("button", { name: "Patch 290 documents" }).click();
  await page.getByRole("progressbar", { name: "Progress of Patch by query" }).waitFor();
  await page.waitForURL((url) => ![undefined, finished].includes(operationIn(url)));
  await page.reload(); // the URL identifies the operation
  await page.getByRole("button", { name: "Cancel" }).click();
  await page
    .getByRole("article")
    .getByText(/^Canceled after \d+ of 290/)
    .waitFor();
  await page.getByRole("button", { name: "Saved and recent" }).click();
  await page.getByRole("dialog", { name: "Patches" }).getByText("this.Heavy = true").waitFor();
});
