// Single sign-on with a real provider, in the Studio and on the command line.

import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { readFileSync, statSync, writeFileSync } from "node:fs";
import path from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";

import { BINARY } from "../../../test/e2e/server.mjs";
import { Studio, assertAccessible, saveScreenshot, setEditorText, tempDir } from "./browser.mjs";
import { authenticate, startProvider } from "./identity-provider.mjs";

const expected = (text) => /status of 40[034]/.test(text);
const begin = (page) => page.getByRole("button", { name: /^Continue with/ }).click();
const whoami = (page) => page.evaluate(async () => (await (await fetch("/certificates/whoami")).json()).Name);

test("single sign-on", async (t) => {
  const studio = await Studio.open(t, { secured: true, args: ["--Outgoing.AllowLoopback=true"] });
  const { url } = studio;
  const provider = await startProvider(url);
  t.after(provider.stop);
  const home = tempDir(t);
  const env = { HOME: home, XDG_CONFIG_HOME: home, ROOKERY_CA: path.join(studio.dir, "certificates/ca.pem") };
  const run = (line) => promisify(execFile)(BINARY, line.split(" "), { env, cwd: home });
  const admin = (line) => run(`${line} --cert admin.pem`);
  writeFileSync(path.join(home, "admin.pem"), studio.file("admin.pem"));
  writeFileSync(path.join(home, "secret"), "secret\n");
  await admin(`database create ${url}/Shop`);
  await admin(`sso configure ${url} --issuer ${provider.issuer} --client-id studio --client-secret-file secret --device-client-id cli`);
  await admin(`sso map ${url} groups support --access Shop=ReadWrite`);

  await t.test("a person returns to their view, and signs out", async () => {
    const page = await studio.page("#/db/Shop/query", { expected });
    await page.getByText("With single sign-on").waitFor();
    await assertAccessible(page);
    await saveScreenshot(page, "sign-in");
    await begin(page);
    await authenticate(page, "ada");
    await page.getByRole("button", { name: /ada@example.com/ }).click();
    assert.equal(page.url(), `${url}/studio/#/db/Shop/query`);
    await page.getByRole("button", { name: "Sign out" }).click();
    await page.getByText("With single sign-on").waitFor();
    assert.equal(await whoami(page), undefined);
    assert.match((await admin(`audit list ${url}`)).stdout, /ada@example.com/);
  });

  await t.test("unsaved text survives the end of a session", async () => {
    await studio.call("PUT", "/databases/Shop/docs?id=a", {});
    const page = await studio.page("#/db/Shop/document?id=a", { expected: (text) => expected(text) || text.includes("WebSocket") });
    await begin(page);
    await authenticate(page, "ada");
    await setEditorText(page, "Document a", `{"Name": "Unsaved"}`);
    await page.evaluate(() => fetch("/studio-session", { method: "DELETE" }));
    await begin(page); // The provider still knows the browser, and asks nothing.
    await page.getByText("With single sign-on").waitFor({ state: "hidden" });
    await page.getByText(`"Unsaved"`).waitFor();
    await page.close();
  });

  for (const [name, parameter, value, refusal] of [
    ["eve", "ui_locales", "en", /has no access/],
    ["ada", "state", "forged", /the state is not/],
    ["ada", "nonce", "forged", /nonce of another/],
    ["ada", "code_challenge", "A".repeat(43), /invalid_grant/],
    ["", "redirect_uri", "https://db.rookery.test/", /invalid_redirect_uri/],
  ]) {
    await t.test(`a sign-in fails with ${refusal}`, async () => {
      const page = await studio.page("", { expected });
      const address = new URL(await page.evaluate(async () => (await (await fetch("/sso/begin", { method: "POST" })).json()).Url));
      address.searchParams.set(parameter, value);
      await page.goto(address.href);
      if (name) await authenticate(page, name);
      await page.getByText(refusal).waitFor();
      await page.goto(`${url}/studio/`);
      assert.equal(await whoami(page), undefined);
    });
  }

  await t.test(
    "rookery login renews its token, and survives an outage of the provider",
    { skip: process.platform !== "linux" },
    async () => {
      const stats = () => run(`database stats ${url}/Shop`);
      await assert.rejects(stats(), /no-credentials/);
      const login = run(`login ${url}`);
      const [prompt] = await once(login.child.stderr, "data");
      const page = await studio.page("", { expected });
      await page.goto(/Open (\S+)/.exec(prompt)[1]);
      await page.getByRole("button", { name: "Continue" }).click();
      await authenticate(page, "ada");
      assert.match((await login).stdout, /Signed in as ada@example.com/);
      await stats();

      const file = path.join(home, "rookery/logins.json");
      assert.equal(statSync(file).mode & 0o777, 0o600);
      const past = new Date(0);
      const edit = (changes) => writeFileSync(file, JSON.stringify([{ ...JSON.parse(readFileSync(file))[0], ...changes }]));
      edit({ RenewAt: past, Expires: past, IDToken: "expired" });
      await Promise.all([stats(), stats(), stats()]); // The refresh token works only once.

      provider.stop();
      edit({ RenewAt: past });
      await stats();
      await admin(`sso unmap ${url} groups support`);
      await assert.rejects(stats(), /sso-not-mapped/);
      edit({ RenewAt: past, Expires: past });
      await assert.rejects(stats(), /run rookery login/);
      await run(`logout ${url}`);
      await assert.rejects(stats(), /no-credentials/);
    },
  );
});
