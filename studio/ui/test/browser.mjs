// The test harness: drives a real browser against the real server binary. Any error on a page's
// console fails the test.

import assert from "node:assert/strict";
import { accessSync, constants, mkdirSync, readFileSync } from "node:fs";
import https from "node:https";
import { createRequire } from "node:module";
import path from "node:path";
import { buffer } from "node:stream/consumers";
import { fileURLToPath } from "node:url";

import { chromium } from "playwright-core";

import { Server, tempDir as serverTempDir } from "../../../test/e2e/server.mjs";

// AXE is the source of axe-core, the accessibility checker that assertAccessible runs in the page.
const AXE = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");
const SCREENSHOT_DIR = fileURLToPath(new URL("../../../docs/images", import.meta.url));
const BROWSER_NAMES = ["chromium", "chromium-browser", "google-chrome", "google-chrome-stable", "chrome"];
// The last flag resolves db.rookery.test to this machine. Under that name, a page cannot know that
// it is talking to a loopback address, so tests can see how the Studio treats a remote server.
const FLAGS = ["--disable-background-networking", "--disable-sync", "--host-resolver-rules=MAP db.rookery.test 127.0.0.1"];

// browserPath returns the browser named by ROOKERY_BROWSER, or else the first one on PATH.
export function browserPath() {
  if (process.env.ROOKERY_BROWSER) return process.env.ROOKERY_BROWSER;
  for (const name of BROWSER_NAMES) {
    for (const dir of (process.env.PATH ?? "").split(path.delimiter)) {
      try {
        accessSync(path.join(dir, name), constants.X_OK);
        return path.join(dir, name);
      } catch {
        /* Try the next candidate. */
      }
    }
  }
  throw new Error(`no browser: none of ${BROWSER_NAMES.join(", ")} is on PATH, and ROOKERY_BROWSER names none`);
}

const studios = new WeakMap(); // the Studio that each test has opened

// tempDir returns a directory that is removed when the test t ends. That kills the servers that use
// it, so the test's browser is closed first, or its pages would log connection errors.
export function tempDir(t) {
  t.after(() => studios.get(t)?.browser?.close());
  return serverTempDir(t);
}

// Studio is a server together with a browser that opens pages of its Studio.
export class Studio {
  // open starts a server and a browser, and stops both when the test t ends.
  //
  // With the option sample, it loads the sample data into the database Northwind. args are the
  // arguments of the server; passing any replaces the default, which keeps the data in memory. With
  // secured, the server uses TLS and has its data directory in studio.dir, and studio.call
  // authenticates with the certificate of the first administrator.
  static async open(t, { sample = false, secured = false, args = ["--RunInMemory=true"] } = {}) {
    const studio = new Studio();
    studios.set(t, studio);
    // The hooks run in the order of their registration. The browser must close before the server
    // stops, or the pages would log connection errors.
    t.after(() => studio.browser?.close());
    if (secured) {
      studio.dir = tempDir(t);
      args = ["--secure", "--ServerUrl=https://127.0.0.1:0", `--DataDir=${studio.dir}`, ...args];
    }
    // A secured server gets more time to start, because the time to generate an RSA key varies.
    studio.server = await Server.start(t, args, secured ? { startMs: 60_000 } : {});
    studio.url = studio.server.url;
    studio.browser = await chromium.launch({ executablePath: browserPath(), args: FLAGS });
    // This check is registered last, because the hooks after a failing one are skipped.
    t.after(() => assert.deepEqual(studio.errors, [], "errors on the console"));
    if (sample) {
      await studio.call("PUT", "/admin/databases?name=Northwind", { DatabaseName: "Northwind" });
      await studio.call("POST", "/databases/Northwind/studio/sample-data");
    }
    return studio;
  }

  // openBrowserOnly starts only a browser. The test starts its own servers afterward, sets
  // studio.url, and must check studio.errors itself.
  static async openBrowserOnly(t) {
    const studio = new Studio();
    studio.browser = await chromium.launch({ executablePath: browserPath(), args: FLAGS });
    t.after(() => studio.browser.close());
    return studio;
  }

  errors = []; // the unexpected console errors and the uncaught exceptions of all pages

  // call sends a request with a JSON body directly to the server, bypassing the browser. It returns
  // the parsed response, and fails the test if the status is not 2xx.
  async call(method, route, body) {
    const content = body === undefined ? undefined : JSON.stringify(body);
    const response = await (this.dir ? this.#asAdmin(method, route, content) : fetch(this.url + route, { method, body: content }));
    assert.ok(response.ok, `${method} ${route}: ${response.status} ${response.ok ? "" : await response.text()}`);
    const text = await response.text();
    return text === "" ? undefined : JSON.parse(text);
  }

  // file returns the content of one of the certificate files of a secured server.
  file(name) {
    return readFileSync(path.join(this.dir, "certificates", name));
  }

  // #asAdmin sends a request with the certificate of the first administrator. It uses
  // https.request, because fetch does not support client certificates.
  async #asAdmin(method, route, body = "") {
    const pem = this.file("admin.pem");
    const options = { method, ca: this.file("ca.pem"), cert: pem, key: pem, headers: { "Content-Length": Buffer.byteLength(body) } };
    const response = await new Promise((resolve, reject) =>
      https
        .request(this.url + route, options, resolve)
        .on("error", reject)
        .end(body),
    );
    const content = await buffer(response);
    return new Response(content.length ? content : null, { status: response.statusCode });
  }

  // key creates an API key for an account, and returns the response, with Id and Key. permissions
  // is either the access per database or a security clearance, as in key("ada", { Northwind: "Read"
  // }) and key("ops", "Operator"). The key is named "first", unless properties has another Name.
  key(Account, permissions, properties = {}) {
    const grant =
      typeof permissions === "string" ? { SecurityClearance: permissions } : { SecurityClearance: "ValidUser", Permissions: permissions };
    return this.call("POST", "/admin/api-keys", { Account, Name: "first", ...grant, ...properties });
  }

  // page opens the Studio at a URL hash such as "#/databases", after calling prepare(page). Each
  // page has its own browser context, and so its own cookies. A console error fails the test unless
  // expected(text) returns true; the browser logs such an error for every rejected request.
  //
  // The option certificate gives the browser a client certificate ({ pfx }, or { cert, key } as
  // PEM). The option key signs it in with that API key.
  async page(
    hash = "",
    { theme = "light", expected = () => false, width = 1280, height = 800, prepare = () => {}, certificate, key } = {},
  ) {
    const context = await this.browser.newContext({
      viewport: { width, height },
      colorScheme: theme,
      acceptDownloads: true,
      ignoreHTTPSErrors: true, // the browser does not trust the cluster's certificate authority
      clientCertificates: certificate && [{ origin: this.url, ...certificate }],
    });
    if (key) {
      const response = await context.request.post(`${this.url}/studio-session`, { data: { Key: key }, headers: { Origin: this.url } });
      assert.equal(response.status(), 204, await response.text());
    }
    const page = await context.newPage();
    page.on("console", (message) => message.type() === "error" && !expected(message.text()) && this.errors.push(message.text()));
    page.on("pageerror", (error) => this.errors.push(String(error)));
    page.setDefaultTimeout(30_000);
    await prepare(page);
    await page.goto(`${this.url}/studio/${hash}`);
    return page;
  }
}

// isForbidden matches the console error of a 403 response. Pass it as the option expected.
export const isForbidden = (text) => text.includes("status of 403");

// signIn fills in the sign-in page.
export async function signIn(page, key) {
  await page.getByLabel("API key", { exact: true }).fill(key);
  await page.getByRole("button", { name: "Sign in", exact: true }).click();
}

// intercept is page.route for a page that is already open. Under load, a request was seen to bypass a
// route that had just been set, so intercept returns only once a request of the page was intercepted.
export async function intercept(page, url, handler, options) {
  await page.route(url, handler, options);
  await page.route(/\/studio\/\?probe$/, (route) => route.fulfill({ status: 204 }), { times: 1 });
  await page.evaluate(async () => {
    while ((await fetch("/studio/?probe", { cache: "no-store" })).status !== 204);
  });
}

// assertAccessible checks the current state of the page against WCAG 2.2 AA.
export async function assertAccessible(page) {
  await page.evaluate(AXE); // the Content Security Policy forbids adding a script element
  const { violations } = await page.evaluate(() => globalThis.axe.run({ runOnly: ["wcag2a", "wcag2aa", "wcag21aa", "wcag22aa"] }));
  assert.deepEqual(
    violations.map((v) => `${v.id}: ${v.nodes.map((n) => `${n.target} ${n.any[0]?.message ?? ""}`).join("; ")}`),
    [],
  );
}

// assertAccessibleInBothThemes checks the current theme and the other one, then restores the
// current theme.
export async function assertAccessibleInBothThemes(page) {
  for (const _ of ["this theme", "the other one"]) {
    await assertAccessible(page);
    await page.getByRole("button", { name: /^(Dark|Light) theme$/ }).click();
  }
}

// setEditorText replaces the text of the editor with the given label. It deletes the old text
// first, because the browser would otherwise copy the style of the old text into an inline style of
// the new text, which the Content Security Policy forbids.
export async function setEditorText(page, label, text) {
  await page.getByRole("textbox", { name: label }).press("Control+a");
  await page.keyboard.press("Delete");
  await page.keyboard.insertText(text);
  // close the completion list, which would capture the next key
  await page.keyboard.press("Escape");
}

// saveScreenshot writes a screenshot to docs/images/NAME.png if ROOKERY_PICTURES is set.
export async function saveScreenshot(page, name) {
  if (!process.env.ROOKERY_PICTURES) return;
  mkdirSync(SCREENSHOT_DIR, { recursive: true });
  await page.screenshot({ path: path.join(SCREENSHOT_DIR, `${name}.png`) });
}

// skipInMainRun holds the options for a test that runs in "npm test", but is skipped in
// "npm run test:main", the shorter run that covers only the main features.
export const skipInMainRun = { skip: process.env.npm_lifecycle_event === "test:main" && "not one of the main paths" };
