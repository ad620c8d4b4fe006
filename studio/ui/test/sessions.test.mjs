// Tests for signing in and for the end of a session, and for the warnings about a node that
// requires no authentication.

import assert from "node:assert/strict";
import { suite, test } from "node:test";

import { freePort } from "../../../test/e2e/recorder.mjs";
import { assertAccessible, intercept, isForbidden, signIn, Studio, tempDir, setEditorText } from "./browser.mjs";

suite("sessions", () => {
  test("the sign-in page shows errors, and does not store the key", async (t) => {
    const studio = await Studio.open(t, { secured: true });
    const { Key } = await studio.key("ada", {});
    for (const theme of ["dark", "light"]) {
      const page = await studio.page("", { theme, expected: (text) => /status of 40[03]/.test(text) });
      await page.getByText("certificates/admin.pfx").waitFor();
      await signIn(page, "not a key");
      await page.getByRole("alert").waitFor();
      await assertAccessible(page);
      // Escape must not close the sign-in dialog. A browser lets a page cancel only the first
      // Escape, after which the Studio has to reopen the dialog.
      for (const _ of [1, 2, 3]) await page.keyboard.press("Escape");
      await signIn(page, ` ${Key} `);
      await page.getByRole("heading", { name: "No databases for you yet" }).waitFor();
      // Every API key starts with "rk".
      assert.ok(
        !(await page.evaluate(() => JSON.stringify([localStorage, sessionStorage, document.cookie, location.href]))).includes("rk"),
      );
    }
  });

  test("a session that ends leads to the sign-in page and back, with the unsaved text", async (t) => {
    const studio = await Studio.open(t, { secured: true, sample: true });
    const [first, second] = [
      await studio.key("ada", { Northwind: "ReadWrite" }),
      await studio.key("ada", { Northwind: "ReadWrite" }, { Name: "second" }),
    ];
    const page = await studio.page("#/db/Northwind/document?id=shippers/1-A", {
      key: first.Key,
      expected: (text) => isForbidden(text) || /WebSocket|net::ERR_/.test(text), // revoking closes connections
    });
    const ended = page.getByText("Your session has ended.");
    const text = JSON.stringify({ Name: "Unsaved", "@metadata": { "@collection": "Shippers" } });
    const stored = async () => (await studio.call("GET", "/databases/Northwind/docs?id=shippers/1-A")).Results[0].Name;
    await setEditorText(page, "Document shippers/1-A", text);

    // Simulate a session that expires just as the document is saved, by deleting the cookie and
    // sending the write without it. That write must not be retried automatically after the next
    // sign-in.
    await intercept(
      page,
      (url) => url.pathname.endsWith("/docs"),
      async (route) => {
        if (route.request().method() !== "PUT") return route.continue();
        await page.context().clearCookies();
        await route.fulfill({ response: await page.context().request.put(route.request().url(), { data: text }) });
      },
    );
    await page.getByRole("button", { name: "Save", exact: true }).click();
    await ended.waitFor();
    await page.unrouteAll({ behavior: "wait" });
    await signIn(page, first.Key);
    await ended.waitFor({ state: "detached" });
    await page.getByText("You were signed out, so nothing was changed.").waitFor();
    assert.notEqual(await stored(), "Unsaved");

    // The key is revoked while a dialog is open.
    await page.getByRole("button", { name: /^Signed in as/ }).click();
    await page.getByText("If you sign out, your unsaved changes will be lost.").waitFor();
    await studio.call("DELETE", `/admin/api-keys?id=${first.Id}`);
    await ended.waitFor();
    await signIn(page, second.Key);
    await ended.waitFor({ state: "detached" });
    await page.keyboard.press("Escape");
    await page.getByRole("button", { name: "Save", exact: true }).click();
    await page.getByText("shippers/1-A saved.").waitFor();
    assert.equal(await stored(), "Unsaved");

    // The change feed has reconnected too.
    await studio.call("PUT", "/databases/Northwind/docs?id=shippers/1-A", { Name: "Theirs", "@metadata": { "@collection": "Shippers" } });
    await page.getByText("This document was changed elsewhere.").waitFor();
  });
});

suite("a node without authentication", () => {
  test("shows a notice on loopback, and its access pages explain how to secure it", async (t) => {
    const studio = await Studio.open(t);
    const page = await studio.page();
    await page.getByRole("link", { name: "Not secured" }).click();
    for (const [tab, missing] of [
      ["Audit log", "audit log"],
      ["Certificate authority", "certificate authority"],
      ["People and programs", "certificates"],
    ]) {
      await page.getByRole("link", { name: tab }).click();
      await page.getByText(`so it has no ${missing}`).waitFor();
      await page.getByRole("heading", { name: "This server is open to everyone on this machine" }).waitFor();
      await page.getByText("rookery serve --secure").waitFor();
    }
    assert.equal(await page.getByRole("alert").count(), 0);
    await assertAccessible(page);
  });

  test("shows its audit log if it has one", async (t) => {
    const studio = await Studio.open(t, { args: [`--DataDir=${tempDir(t)}`, `--Security.AuditLog.FolderPath=${tempDir(t)}`] });
    await studio.call("PUT", "/admin/databases?name=Shop", { DatabaseName: "Shop" });
    const page = await studio.page("#/audit");
    await page.getByRole("row", { name: /Shop.*Succeeded/ }).waitFor();
  });

  test("gets a banner when it is reached by another name", async (t) => {
    const studio = await Studio.open(t, { args: ["--RunInMemory=true", "--Security.AllowedHosts=db.rookery.test"] });
    // The browser logs an error for the Cross-Origin-Opener-Policy header, which it accepts only
    // over TLS or from a loopback address.
    const page = await studio.page("", { expected: (text) => text.includes("Cross-Origin-Opener-Policy") });
    const url = studio.url.replace("127.0.0.1", "db.rookery.test");
    await page.goto(`${url}/studio/`);
    await page.getByRole("alert").getByText(`Anyone who reaches ${url} can read and delete all data.`).waitFor();
    await assertAccessible(page);
    await page.getByRole("link", { name: "Secure this node" }).click();
    await page.getByRole("heading", { name: "This server is open to everyone who can reach it" }).waitFor();
  });

  // The node only pretends to listen on these addresses. The test opens no port to the network.
  test("gets a banner when it listens beyond loopback", async (t) => {
    const studio = await Studio.open(t);
    const me = await studio.call("GET", "/certificates/whoami");
    const page = await studio.page();
    // HOSTS has the expected number of banners for each host: none for a loopback address.
    const HOSTS = { "0.0.0.0": 1, "[::]": 1, "192.0.2.7": 1, "127.0.0.1.rookery.test": 1, "127.8.0.1": 0, "[::1]": 0, localhost: 0 };
    for (const [host, banners] of Object.entries(HOSTS)) {
      await page.route("**/whoami", (route) => route.fulfill({ json: { ...me, UnsecuredUrls: [`http://${host}:8080`] } }));
      await page.reload();
      await page.getByRole("link", { name: "Not secured" }).waitFor();
      assert.equal(await page.getByRole("alert").count(), banners, host);
    }
  });

  test("gets a banner on both listeners if it also has a secured listener", async (t) => {
    const plain = `http://127.0.0.1:${await freePort()}`;
    const args = ["--RunInMemory=true", `--ServerUrl=https://127.0.0.1:0;${plain}`, "--Security.UnsecuredAccessAllowed=Local"];
    const studio = await Studio.open(t, { secured: true, args });
    const page = await studio.page("#/access", { certificate: { pfx: studio.file("admin.pfx") } });
    for (const url of [studio.url, plain]) {
      await page.goto(`${url}/studio/#/access`);
      await page.getByRole("alert").getByText(`also listens on ${plain} without authentication`).waitFor();
      // Both listeners offer to replace the administrator's certificate. On the unsecured one, this
      // is how a user regains access after losing that certificate.
      await page.getByRole("button", { name: "Replace admin" }).waitFor();
    }
  });
});
