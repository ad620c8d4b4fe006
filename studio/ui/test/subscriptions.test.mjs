import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import path from "node:path";
import { suite, test } from "node:test";
import { setTimeout as pause } from "node:timers/promises";
import { fileURLToPath } from "node:url";

import { BINARY } from "../../../test/e2e/server.mjs";
import { assertAccessible, assertAccessibleInBothThemes, saveScreenshot, Studio, setEditorText } from "./browser.mjs";

const DB = "/databases/Northwind";
// ODD_NAME is a subscription name that needs escaping in HTML, in a URL and in a shell. If a page
// rendered it as HTML, it would have an element with the class "hostile".
const ODD_NAME = `<b class="hostile">it's</b> "a/b" 100% $HOME \\ & 🐦`;
const CLIENTS_DIR = fileURLToPath(new URL("../../../test/e2e", import.meta.url)); // where the official client is installed, as ravendb-7

const nameParams = (name, extra = {}) => new URLSearchParams({ name, ...extra });
const subscriptionUrl = (name) => `#/db/Northwind/subscription?${nameParams(name)}`;
const create = (studio, Name, Query, extra = {}) => studio.call("PUT", `${DB}/subscriptions`, { Name, Query, ...extra });
const getState = (studio, name) => studio.call("GET", `${DB}/subscriptions/state?${nameParams(name)}`);
const button = (within, name) => within.getByRole("button", { name, exact: true });
const region = (page, name) => page.getByRole("region", { name, exact: true });
const confirm = (page, name) => button(page.getByRole("dialog"), name).click();

// failNext fetches the next documents of a subscription, reports each as failed with the message
// Error, and returns their IDs. In a subscription with Retries: 1, they become dead letters at
// once: the subscription sets them aside and does not deliver them again by itself.
async function failNext(studio, name, maxDocs, Error) {
  const { Batch, Items } = await studio.call("POST", `${DB}/subscriptions/next?${nameParams(name, { maxDocs, wait: 30 })}`);
  const Failed = Items.map(({ Item }) => ({ Id: Item["@metadata"]["@id"], Error }));
  await studio.call("POST", `${DB}/subscriptions/ack?${nameParams(name, { batch: Batch })}`, { Failed });
  return Failed.map((f) => f.Id);
}

// connect connects a worker whose batches are acknowledged as soon as they are sent. In the result,
// ended is a promise for the last line that the worker receives before its stream ends.
async function connect(studio, name, workerId) {
  const response = await fetch(`${studio.url}${DB}/subscriptions/stream?${nameParams(name, { workerId, strategy: "Concurrent" })}`, {
    method: "POST",
  });
  assert.equal(response.status, 200);
  return { ended: response.text().then((text) => text.trim().split("\n").at(-1), String) };
}

async function assertNoSidewaysScroll(page) {
  const overflowCount = await page.locator("html, .body").evaluateAll((all) => all.filter((e) => e.scrollWidth > e.clientWidth).length);
  assert.equal(overflowCount, 0, "the page scrolls horizontally");
}

suite("subscriptions", () => {
  test("a subscription is tested, created, changed, disabled and deleted", async (t) => {
    const studio = await Studio.open(t, { sample: true });
    const page = await studio.page("#/db/Northwind/subscriptions", { expected: (text) => /status of (400|404|500)/.test(text) });
    await page.getByRole("heading", { name: "No subscriptions yet" }).waitFor();
    await assertAccessible(page);
    await page.getByRole("link", { name: "New subscription" }).click();

    const testPanel = region(page, "Test");
    const marks = page.locator(".cm-lintRange-error");
    await setEditorText(page, "Query", "from Orders as o\norder by o.Freight");
    await page.keyboard.press("Control+Enter");
    await testPanel.getByRole("alert").waitFor();
    assert.equal(await marks.innerText(), "order");

    await setEditorText(page, "Query", "from Orders as o where !o.Gone && o.Company.startsWith('comp') include o.Company");
    await page.keyboard.press("Control+Enter");
    await testPanel.getByText(/^10 of \d+ documents would be sent\.$/).waitFor();
    await testPanel.getByText(/Included: companies/).waitFor();
    assert.equal(await marks.count(), 0);

    await studio.call("PUT", `${DB}/docs?id=orders/empty`, { "@metadata": { "@collection": "Orders" } });
    const query =
      "declare function total(o) {\n  if (!o.Lines) throw new TypeError('no lines');\n  return { Total: 3 };\n}\nfrom Orders as o select total(o)";
    await setEditorText(page, "Query", query);
    await page.getByLabel("Documents to test").selectOption("Chosen IDs");
    await page.getByLabel("Document IDs").fill("orders/1-A\norders/empty\norders/none");
    await button(testPanel, "Test").click();
    await testPanel.getByText('"Total": 3').waitFor();
    await testPanel
      .getByRole("listitem")
      .filter({ hasText: "orders/empty" })
      .getByText(/TypeError/)
      .waitFor();
    await testPanel.getByText("orders/none doesn't match").waitFor();
    await page.locator(".cm-line", { hasText: "throw" }).locator(".cm-lintRange-error").waitFor();

    await page.getByLabel("Name", { exact: true }).fill(ODD_NAME);
    await page.getByLabel("Preferred node").selectOption("A");
    await page.getByLabel("Ordering key").fill("Company");
    await page.getByLabel("Visibility timeout", { exact: true }).fill("1.5");
    await page.getByLabel("Unit of visibility timeout").selectOption("min");
    await page.getByLabel("Tries", { exact: true }).fill("3");
    await page.getByLabel("First delay", { exact: true }).fill("0.25");
    await page.getByLabel("Longest delay", { exact: true }).fill("25");
    await page.getByLabel("Unit of longest delay").selectOption("h");
    await page.getByLabel("Send deletes too").check();
    await assertAccessibleInBothThemes(page);
    await page.getByRole("link", { name: "Tasks", exact: true }).click();
    await confirm(page, "Cancel"); // leaving without saving
    await page.keyboard.press("Control+s");
    await page.getByRole("heading", { name: "No worker is connected" }).waitFor();
    const definition = region(page, "Definition");
    for (const text of ["1 min 30 s", "0.25 s, doubled up to 25 h", "3 failed deliveries"]) await definition.getByText(text).waitFor();
    const saved = await getState(studio, ODD_NAME);
    assert.deepEqual([saved.Query, saved.MentorNode, saved.OrderBy, saved.Deletes], [query, "A", "Company", true]);
    assert.equal(await page.locator(".hostile").count(), 0);
    await assertAccessibleInBothThemes(page);

    // Saving changes only the edited properties, and keeps concurrent changes by others.
    await page.getByRole("link", { name: "Edit", exact: true }).click();
    await page.getByRole("textbox", { name: "Query" }).waitFor();
    assert.ok(await button(page, "Save").isDisabled(), "Save must be disabled before any change");
    await studio.call("POST", `${DB}/subscriptions/update`, { Name: ODD_NAME, Retries: 7 });
    await page.getByLabel("Name", { exact: true }).fill("Renamed");
    await page.getByRole("combobox", { name: "Start point" }).selectOption("Changes from now on");
    await page.getByLabel("Preferred node").selectOption("Chosen by the cluster");
    await page.getByLabel("Visibility timeout", { exact: true }).fill("");
    await button(page, "Save").click();
    await definition.getByText("7 failed deliveries").waitFor();
    await page.getByText("0 documents", { exact: true }).waitFor();
    assert.doesNotMatch(await definition.innerText(), /Visibility timeout|Preferred node/);

    await page.getByRole("link", { name: "Tasks", exact: true }).click();
    await page.getByRole("link", { name: "Renamed" }).waitFor();
    await page.keyboard.press("Control+k");
    await page.keyboard.type("renam");
    await page.getByRole("option", { name: "Renamed" }).waitFor();
    await page.keyboard.press("Enter");
    await button(page, "Disable").click();
    await page.getByRole("heading", { name: "This subscription is disabled" }).waitFor();
    await page.getByRole("main").getByRole("link", { name: "Subscriptions" }).click();
    await button(page, "Enable Renamed").click();
    await page.getByRole("row").getByText("No worker").waitFor();
    await button(page, "Delete Renamed").click();
    await confirm(page, "Delete subscription");
    await page.getByRole("heading", { name: "No subscriptions yet" }).waitFor();
    await page.goto(`${studio.url}/studio/${subscriptionUrl("Renamed")}`);
    await page.getByRole("heading", { name: "There is no subscription “Renamed”" }).waitFor();
  });

  test("dead letters are paged, retried and discarded, and workers dropped", async (t) => {
    const studio = await Studio.open(t, { sample: true });
    const name = "Orders to ERP";
    await create(studio, name, "from Orders as o\nwhere o.Freight > 10\ninclude o.Company", { Retries: 1 });
    const dead = [];
    while (dead.length < 23)
      dead.push(...(await failNext(studio, name, 23 - dead.length, "The ERP rejects the customer: account is closed")));
    const page = await studio.page(subscriptionUrl(name), { width: 1440, height: 900 });
    await page.getByRole("heading", { name: "23 documents couldn't be processed" }).waitFor();

    const failed = region(page, "Failed documents");
    await button(failed, "Next").click();
    await failed.getByText("21–23 of 23").waitFor();
    await failed.getByRole("row").nth(4).waitFor({ state: "detached" });
    await failed.getByLabel("Select all on this page").check();
    await button(failed, "Discard 3 selected").click();
    await confirm(page, "Discard 3 dead letters");
    await failed.getByRole("row").nth(20).waitFor(); // the list returns to the full first page
    const id = await failed.getByRole("link").first().innerText();
    await button(failed, `Retry ${id}`).press("Enter");
    await failed.getByRole("tab", { name: "Waiting for a retry (1)" }).click();
    await failed.getByRole("link", { name: id }).waitFor();
    await button(failed, "Discard all").click();
    await confirm(page, "Discard 1 waiting document");
    await failed.getByText("No documents are waiting").waitFor();
    await failed.getByRole("tab", { name: "Dead letters (19)" }).click();

    const workers = region(page, "Workers");
    const connected = [];
    for (const worker of ["erp-1", "erp-2", "erp-3"]) connected.push(await connect(studio, name, worker));
    await button(workers, "Drop erp-3").waitFor();
    await assertAccessibleInBothThemes(page);
    await button(workers, "Drop erp-1").click();
    await confirm(page, "Drop worker");
    assert.match(await connected[0].ended, /"Closed"/);
    await button(workers, "Drop erp-1").waitFor({ state: "detached" });

    await button(failed, "Retry all").click();
    await confirm(page, "Retry 19 dead letters");
    await failed.getByText("No dead letters.").waitFor();
    await page.getByRole("heading", { name: "Workers are up to date" }).waitFor();
    await button(workers, "Drop all workers").click();
    await confirm(page, "Drop all workers");
    await workers.getByText("None connected.").waitFor();
    await page.setViewportSize({ width: 390, height: 800 });
    await assertNoSidewaysScroll(page);
  });

  test("the code samples connect a worker, whatever the name of the subscription", async (t) => {
    const studio = await Studio.open(t, { sample: true });
    await create(studio, ODD_NAME, "from Shippers");
    const page = await studio.page(subscriptionUrl(ODD_NAME));
    const env = { ...process.env, PATH: path.dirname(BINARY) + path.delimiter + process.env.PATH };
    for (const client of ["rookery", "curl", "Node.js"]) {
      const id = `shippers/for-${client}`;
      await studio.call("PUT", `${DB}/docs?id=${id}`, { "@metadata": { "@collection": "Shippers" } });
      await page.getByRole("tab", { name: client }).click();
      const code = await page.getByRole("tabpanel", { name: client }).innerText();
      const [command, ...args] =
        client === "Node.js"
          ? [process.execPath, "--input-type=module", "-e", code.replace('"ravendb"', '"ravendb-7"')]
          : ["sh", "-c", `exec ${code}`];
      const child = spawn(command, args, { cwd: CLIENTS_DIR, env, stdio: ["ignore", "pipe", "inherit"] });
      t.after(() => child.kill("SIGKILL"));
      const ended = once(child, "exit");
      let output = "";
      for await (const text of child.stdout.iterator({ destroyOnReturn: false })) if ((output += text).includes(id)) break;
      assert.ok(output.includes(id), `${code} printed ${output}`);
      await region(page, "Workers").getByRole("table").waitFor();
      child.kill("SIGKILL");
      await ended;
      await region(page, "Workers").getByText("None connected.").waitFor();
    }
  });

  test("the rate comes from the delivery count, which restarts with a new owner", async (t) => {
    const studio = await Studio.open(t, { sample: true });
    await create(studio, "steady", "from Shippers");
    // Each mocked status adds step deliveries and moves the clock of the page by two seconds, so
    // the rate is step / 2: first 60, then 7. When the owner changes, the count starts from 0,
    // which must not appear as a negative rate.
    let [second, Owner, Delivered, step] = [0, "A", 1e6, 120];
    const prepare = (page) =>
      page.route(/subscriptions\/status/, async (route) => {
        const json = await (await route.fetch()).json();
        Object.assign(json.Results[0], { Owner, Delivered: (Delivered += step) });
        await page.clock.setFixedTime(Date.UTC(2030, 0, 1, 0, 0, (second += 2)));
        await route.fulfill({ json });
      });
    const page = await studio.page(subscriptionUrl("steady"), { prepare });
    const rate = page.getByRole("definition").filter({ hasText: "per second" });
    await rate.filter({ hasText: /^\s*60\s/ }).waitFor();
    [Owner, Delivered, step] = ["B", 0, 14];
    await page
      .getByRole("definition")
      .filter({ hasText: /^\s*B\s/ })
      .waitFor();
    assert.match(await rate.innerText(), /^(–|7) /);
    await rate.filter({ hasText: /^\s*7\s/ }).waitFor();
    await page.unrouteAll({ behavior: "wait" });
  });

  test("the screenshot for the documentation", { skip: !process.env.ROOKERY_PICTURES }, async (t) => {
    const studio = await Studio.open(t, { sample: true });
    const name = "Orders to ERP";
    await create(studio, name, "from Orders as o\nwhere o.Freight > 10\ninclude o.Company", { Retries: 1, OrderBy: "Company" });
    for (const error of ["The ERP rejects the customer: account is closed", "Timeout after 30 s"]) await failNext(studio, name, 1, error);
    const page = await studio.page(subscriptionUrl(name), { width: 1440, height: 960 });
    for (const workerId of ["erp-1", "erp-2"]) {
      const options = nameParams(name, { workerId, strategy: "Concurrent", ack: "explicit", maxDocs: 8 });
      const { body } = await fetch(`${studio.url}${DB}/subscriptions/stream?${options}`, { method: "POST" });
      const work = async () => {
        for await (const text of body.pipeThrough(new TextDecoderStream())) {
          const batch = /"EndOfBatch":"(.+?)"/.exec(text)?.[1];
          if (batch) await pause(300).then(() => studio.call("POST", `${DB}/subscriptions/ack?${nameParams(name, { batch })}`));
        }
      };
      work().catch(() => {}); // it fails when the server stops
    }
    await page
      .getByRole("definition")
      .filter({ hasText: /^\s*[5-7]\d\d\s*$/ })
      .waitFor(); // until 500 to 799 documents are delivered
    await saveScreenshot(page, "subscription");
  });

  test("a thousand subscriptions are paged and filtered, with problems first", async (t) => {
    const studio = await Studio.open(t, { sample: true });
    const names = Array.from({ length: 999 }, (_, i) => `feed ${i + 1}`);
    while (names.length) await Promise.all(names.splice(0, 50).map((name) => create(studio, name, "from Shippers")));
    await create(studio, "troubled", "from Shippers", { Retries: 1 });
    await failNext(studio, "troubled", 1, "no");
    const page = await studio.page("#/db/Northwind/subscriptions");
    await page.getByRole("heading", { name: "1 of 1,000 subscriptions needs attention" }).waitFor();
    const links = page.getByRole("row").getByRole("link");
    assert.deepEqual((await links.allInnerTexts()).slice(0, 3), ["troubled", "feed 1", "feed 2"]);
    assert.equal(await links.count(), 50);
    await button(page, "Last").click();
    await page.getByRole("link", { name: "feed 999" }).waitFor();
    // Each word is matched separately, so the filter finds every number that contains 77.
    await page.getByLabel("Filter by name").fill("feed 77");
    await page.getByText("19 of 1,000 subscriptions").waitFor();
    await assertAccessibleInBothThemes(page);
    await page.setViewportSize({ width: 390, height: 800 });
    await assertNoSidewaysScroll(page);
  });
});
