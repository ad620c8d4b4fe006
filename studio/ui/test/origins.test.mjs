import assert from "node:assert/strict";
import { once } from "node:events";
import https from "node:https";
import { test } from "node:test";

import { Studio } from "./browser.mjs";

// The other page is served from another port, under two host names. The same host, 127.0.0.1, is
// the hard case: the browser regards it as the same site, and so sends the session cookie as well
// as the client certificate.
test("a page of another origin can't use the visitor's session or certificate", async (t) => {
  const studio = await Studio.open(t, { secured: true, args: [] });
  await studio.call("PUT", "/admin/databases?name=Shop", { DatabaseName: "Shop" });
  const pem = studio.file("node.pem");
  const other = https.createServer({ cert: pem, key: pem }, (_, response) =>
    response.setHeader("Content-Type", "text/html").end("<title>Other</title><body>"),
  );
  await once(other.listen(0, "127.0.0.1"), "listening");
  t.after(() => (other.close(), other.closeAllConnections()));

  const { Key } = await studio.key("ada", "ClusterAdmin");
  const target = `${studio.url}/databases/Shop/bulk_docs`;
  // batch returns a request body that stores a document. Each attempt uses its own ID, so the IDs
  // in the database show which attempts succeeded.
  const batch = (Id) => JSON.stringify({ Commands: [{ Type: "PUT", Id, Document: { Text: "=" } }] });
  const ids = async () => (await studio.call("GET", "/databases/Shop/docs")).Results.map((d) => d["@metadata"]["@id"]);

  for (const credential of [{ key: Key }, { certificate: { pfx: studio.file("admin.pfx") } }]) {
    // the browser logs each rejected request
    const page = await studio.page("", { ...credential, expected: () => true });
    const postFromPage = async (to, body) => {
      const [response] = await Promise.all([
        page.waitForResponse((r) => r.url() === to && r.request().method() === "POST"),
        page.evaluate(
          ([to, body]) => void fetch(to, { method: "POST", mode: "no-cors", credentials: "include", body }).catch(() => {}),
          [to, body],
        ),
      ]);
      return response.status();
    };
    assert.equal(await postFromPage(target, batch("own")), 201, "the request must succeed from the Studio itself");

    for (const host of ["127.0.0.1", "localhost"]) {
      await page.goto(`https://${host}:${other.address().port}/`);

      // The browser sends a text/plain form as NAME=VALUE. Splitting the batch at its "=" therefore
      // gives a field that arrives as valid JSON.
      const [name, value] = batch("form").split("=");
      const [response] = await Promise.all([
        page.waitForResponse(target),
        page.evaluate(
          ([action, name, value]) => {
            const form = Object.assign(document.createElement("form"), { action, method: "post", enctype: "text/plain" });
            form.append(Object.assign(document.createElement("input"), { name, value }));
            document.body.append(form);
            form.submit();
          },
          [target, name, value],
        ),
      ]);
      assert.equal(response.status(), 403);
      await page.waitForURL(target);
      await page.goto(`https://${host}:${other.address().port}/`);

      // The other page tries to write, to sign the visitor out, to read, to listen to changes, and
      // to show the Studio in a frame.
      const outcome = await page.evaluate(
        async ([url, target, body]) => {
          await fetch(target, { method: "POST", mode: "no-cors", credentials: "include", body }).catch(() => {});
          await fetch(`${url}/studio-session`, { method: "DELETE", credentials: "include" }).catch(() => {});
          const read = await fetch(`${url}/databases`, { credentials: "include" }).then(
            () => true,
            () => false,
          );
          const socket = new WebSocket(`${url.replace("https", "wss")}/databases/Shop/changes`);
          const listened = await new Promise((resolve) =>
            Object.assign(socket, { onopen: () => resolve(true), onerror: () => resolve(false) }),
          );
          const frame = Object.assign(document.createElement("iframe"), { src: `${url}/studio/` });
          await new Promise((resolve) => document.body.append(Object.assign(frame, { onload: resolve })));
          return { read, listened };
        },
        [studio.url, target, batch("fetch")],
      );
      assert.deepEqual(outcome, { read: false, listened: false });
      assert.ok(!page.frames().some((frame) => frame.url().startsWith(studio.url)), "the Studio is shown in a frame");

      // A window that the other page opens is isolated from it.
      const [opened] = await Promise.all([
        page.context().waitForEvent("page"),
        page.evaluate((url) => void open(`${url}/studio/`), studio.url),
      ]);
      await opened.getByRole("button", { name: /^Signed in as/ }).waitFor();
      assert.equal(await opened.evaluate(() => opener), null);
      await opened.close();
    }
    assert.deepEqual(await ids(), ["own"]);
    await page.context().close();
  }
});
