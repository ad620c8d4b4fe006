// Tests that markup and scripts in stored data are displayed as text (no cross-site scripting).

import assert from "node:assert/strict";
import { test } from "node:test";

import { Studio } from "./browser.mjs";

// Every view must show MARKUP as text. A view that rendered it as HTML would contain elements with
// the class "hostile". If its script ran, the title of the page would be "1".
const MARKUP = '<b class="hostile">x</b><img class="hostile" src="x" onerror="document.title=1">';
const ENCODED_MARKUP = encodeURIComponent(MARKUP);
const ID = `notes/${MARKUP}`;

test("markup in documents is shown, and never run", async (t) => {
  const studio = await Studio.open(t);
  const put = (id, body) => studio.call("PUT", `/databases/Notes/docs?id=${encodeURIComponent(id)}`, body);
  await studio.call("PUT", "/admin/databases?name=Notes", { DatabaseName: "Notes" });
  await studio.call("POST", "/databases/Notes/admin/revisions/config", { Default: {} });
  for (const Text of ["first", MARKUP]) {
    await put(ID, {
      Text,
      [MARKUP]: { [MARKUP]: [MARKUP] },
      Other: ID,
      At: { Latitude: 1, Longitude: 2 },
      "@metadata": { "@collection": MARKUP },
    });
  }
  await put("gone", { Text: MARKUP, "@metadata": { "@collection": MARKUP } });
  await studio.call("DELETE", "/databases/Notes/docs?id=gone");
  const id = encodeURIComponent(ID);
  await fetch(`${studio.url}/databases/Notes/attachments?id=${id}&name=${ENCODED_MARKUP}&contentType=text/html`, {
    method: "PUT",
    body: MARKUP,
  });
  const Operations = [{ Type: "Increment", CounterName: MARKUP, Delta: 1 }];
  await studio.call("POST", "/databases/Notes/counters", { Documents: [{ DocumentId: ID, Operations }] });
  const Appends = [1, 2, 3].map((n) => ({ Timestamp: `2026-01-0${n}T00:00:00Z`, Values: [n], Tag: MARKUP }));
  await studio.call("POST", `/databases/Notes/timeseries?docId=${id}`, { Name: MARKUP, Appends });

  // An HTML attachment that is opened directly is rendered, but its script must not run. The ".."
  // leads out of /studio/, to the URL of the attachment.
  const attachment = `/databases/Notes/attachments?id=${id}&name=${ENCODED_MARKUP}`;
  const opened = await studio.page(`..${attachment}`, { expected: (text) => /Content Security Policy|status of 400/.test(text) });
  await opened.locator(".hostile").first().waitFor({ state: "attached" });
  await opened.waitForLoadState("networkidle");
  assert.notEqual(await opened.title(), "1");

  const query = (text) => `#/db/Notes/query?q=${encodeURIComponent(text)}`;
  const quoted = `'${MARKUP}'`;
  const views = [
    "#/db/Notes/documents",
    `#/db/Notes/documents?collection=${ENCODED_MARKUP}`,
    `#/db/Notes/document?id=${id}`,
    ...["attachments", "counters", "timeseries", "revisions", "related"].map((tab) => `#/db/Notes/document?id=${id}&tab=${tab}`),
    query(`from ${quoted} where search(Text, 'hostile') include highlight(Text, 200, 1), explanations(), timings()`),
    query(`from ${quoted} select facet(Text)`),
    query(`from ${quoted} as d select timeseries(from ${quoted}) as Heart`),
    query(`from ${quoted} where ${MARKUP}`), // an error message that quotes the markup
    ...["indexes", "io", "export"].map((view) => `#/db/Notes/${view}`),
    `#/db/Notes/terms?name=${encodeURIComponent(`Auto/${MARKUP}/BySearch(Text)`)}&field=Text`,
    "#/db/Notes/revisions-bin",
    "#/db/Notes/traffic",
  ];
  for (const view of views) {
    const page = await studio.page(view, { expected: (text) => text.includes("status of 400") });
    // Wait until the view shows the markup as text, except in the two views that do not display it.
    if (!/traffic|bin/.test(view)) await page.getByText("<b class=").or(page.getByText("hostile")).first().waitFor();
    await page.waitForLoadState("networkidle");
    assert.equal(await page.locator(".hostile").count(), 0, view);
    await page.context().close();
  }
});

// Each of SCRIPTS tries to call ran(), which recordIncidents defines. Each of BREAKOUTS tries to
// end the attribute, comment or element in which a page might place the text. CORPUS has every
// script after every breakout.
const SCRIPTS = [
  "<script>ran()</script>",
  "<img src=x onerror=ran()>",
  "<svg onload=ran()>",
  "<svg><script>ran()</script></svg>",
  "<svg><animate onbegin=ran() attributeName=x dur=1s>",
  "<iframe srcdoc='<script>ran()</script>'>",
  "<iframe src=javascript:ran()>",
  "<object data=javascript:ran()>",
  "<details open ontoggle=ran()>",
  "<input autofocus onfocus=ran()>",
  "<video><source onerror=ran()>",
  "<audio src=x onerror=ran()>",
  "<style onload=ran()></style>",
  "<link rel=stylesheet href=x onerror=ran()>",
  "<a href=javascript:ran()>x</a>",
  "<math><mtext><img src=x onerror=ran()>",
  "&lt;img src=x onerror=ran()&gt;",
  " onfocus=ran() autofocus ",
  "javascript:ran()",
  "{ran()}${ran()}{{ran()}}",
];
const BREAKOUTS = ["", '"', "'", '">', "'>", "-->", "</script>", "</title>", "</textarea>", "]]></pre>"];
const CORPUS = BREAKOUTS.flatMap((breakout) => SCRIPTS.map((script) => breakout + script));

// recordIncidents makes a page record in the global list incidents each script that ran, and each
// that the Content Security Policy blocked. A blocked script counts too, because the Studio must
// not rely on the policy.
const recordIncidents = (page) =>
  page.addInitScript(() => {
    globalThis.incidents = [];
    globalThis.ran = () => incidents.push("ran");
    addEventListener("securitypolicyviolation", (event) =>
      incidents.push(`${event.violatedDirective}: ${event.sample || event.blockedURI}`),
    );
  });

// assertHarmless fails if the page has recorded an incident, or has an element that could run a
// script. where is the failure message.
async function assertHarmless(page, where) {
  const activeElements = await page
    .locator("body *")
    .evaluateAll((all) =>
      all
        .filter(
          (e) =>
            [...e.attributes].some(
              (a) => a.name.startsWith("on") || (/^(href|src|data)$/.test(a.name) && a.value.startsWith("javascript:")),
            ) || e.matches("script, iframe, object"),
        )
        .map((e) => e.outerHTML),
    );
  assert.deepEqual([...activeElements, ...(await page.evaluate(() => incidents))], [], where);
}

test("200 documents with scripts in their IDs, names and values run nothing", async (t) => {
  assert.equal(new Set(CORPUS).size, 200);
  const studio = await Studio.open(t);
  await studio.call("PUT", "/admin/databases?name=Notes", { DatabaseName: "Notes" });
  const documentId = (i) => `${CORPUS[i]}#${i}`;
  const Commands = CORPUS.map((text, i) => ({
    Type: "PUT",
    Id: documentId(i),
    Document: { Text: text, [text]: [{ [text]: text }], "@metadata": { "@collection": `${text}#` } },
  }));
  await studio.call("POST", "/databases/Notes/bulk_docs", { Commands });

  // Tables render only the visible rows. In this window, all rows are visible.
  const tallPage = await studio.page("#/db/Notes/documents", { height: 8000, prepare: recordIncidents });
  for (const hash of ["documents", `query?q=${encodeURIComponent("from @all_docs")}`, "statistics"]) {
    await tallPage.goto(`${studio.url}/studio/#/db/Notes/${hash}`);
    await tallPage.getByRole("heading", { level: 1, name: new RegExp(hash.slice(0, 5), "i") }).waitFor();
    await tallPage.getByRole("row").filter({ hasText: "ran()" }).nth(199).waitFor();
    await assertHarmless(tallPage, hash);
  }
  await tallPage.context().close();

  const page = await studio.page("#/db/Notes/documents", { prepare: recordIncidents });
  for (const i of CORPUS.keys()) {
    await page.evaluate((id) => (location.hash = `#/db/Notes/document?${new URLSearchParams({ id })}`), documentId(i));
    await page.getByRole("textbox", { name: `Document ${documentId(i)}`, exact: true }).waitFor();
    await assertHarmless(page, documentId(i));
  }

  // Check the test itself: markup that does get into the page is blocked by the policy, and fails
  // assertHarmless. The console errors that this causes are discarded afterward.
  const before = studio.errors.length;
  await page.evaluate(() => document.body.insertAdjacentHTML("beforeend", "<details open ontoggle=ran()>"));
  await page.waitForFunction(() => incidents.length > 0);
  assert.match((await page.evaluate(() => incidents)).join(), /^script-src/);
  await assert.rejects(assertHarmless(page));
  await page.context().close();
  studio.errors.length = before;
});

test("scripts in the names of credentials run nothing", async (t) => {
  const studio = await Studio.open(t, { secured: true, args: [] });
  // Use a subset of CORPUS: every script without a breakout, and every breakout with one script.
  // With 20 scripts, a step of 21 advances to both the next breakout and the next script. names[1]
  // is the script that starts with "<img".
  const names = CORPUS.filter((_, i) => i % 21 === 0 || i < SCRIPTS.length).map((name) => name.trim());
  const keys = [];
  for (const Name of names) {
    keys.push(await studio.key(Name, "ClusterAdmin", { Name }));
    await studio.call("POST", "/admin/join-tokens", { Name, Role: "Member" });
  }
  const [{ Thumbprint }] = (await studio.call("GET", "/admin/certificates")).Results;
  await studio.call("POST", "/admin/certificates/edit", { Thumbprint, Name: names[1], SecurityClearance: "ClusterAdmin" });
  // This request uses the renamed certificate, which puts the new name into the audit log.
  await studio.key("after the new name", {});

  const page = await studio.page("#/access", { key: keys[1].Key, prepare: recordIncidents });
  // Each name has a row for its key and one for its token. The certificate adds one more.
  await page
    .getByRole("row")
    .filter({ hasText: "ran()" })
    .nth(2 * names.length)
    .waitFor();
  for (const button of [/^Signed in as/, /^Edit <img.*\//, /^Revoke <img.*\//, /^Replace <img[^/]*$/]) {
    await page.getByRole("button", { name: button }).first().click();
    await page.getByRole("dialog").getByRole("heading", { name: "ran()" }).waitFor();
    await assertHarmless(page, String(button));
    await page.keyboard.press("Escape");
  }
  await page.getByRole("link", { name: "Audit log" }).click();
  await page.getByRole("region", { name: "Audit log" }).getByText("ran()").first().waitFor();
  await assertHarmless(page, "audit log");
});
