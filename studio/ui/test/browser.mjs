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

import { Server, tempDir } from "../../../test/e2e/server.mjs";

const AXE = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");
const SCREENSHOT_DIR = fileURLToPath(new URL("../../../docs/studio", import.meta.url));
const BROWSER_NAMES = ["chromium", "chromium-browser", "google-chrome", "google-chrome-stable", "chrome"];
// The last flag gives this machine a host name that pages don't recognize as loopback.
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

export { tempDir };

export class Studio {
  // open starts a server and a browser, and stops both when the suite t ends.
  //
  // The option sample loads the sample data into the database Northwind, and args are the server's
  // settings. With secured, the server uses TLS, and call authenticates as its first administrator.
  static async open(t, { sample = false, secured = false, args = ["--RunInMemory=true"] } = {}) {
    const studio = new Studio();
    // close before the server stops, or the pages would log errors
    t.after(() => studio.browser?.close());
    if (secured) {
      studio.dir = tempDir(t);
      args = ["--secure", "--ServerUrl=https://127.0.0.1:0", `--DataDir=${studio.dir}`, ...args];
    }
    // generating an RSA key takes a random amount of time
    studio.server = await Server.start(t, args, secured ? { startMs: 60_000 } : {});
    studio.url = studio.server.url;
    studio.browser = await chromium.launch({ executablePath: browserPath(), args: FLAGS });
    // registered last, because the hooks after a failing one are skipped
    t.after(() => assert.deepEqual(studio.errors, [], "errors on the console"));
    if (sample) {
      await studio.call("PUT", "/admin/databases?name=Northwind", { DatabaseName: "Northwind" });
      await studio.call("POST", "/databases/Northwind/studio/sample-data");
    }
    return studio;
  }

  // openBrowserOnly starts only a browser. The test starts its own servers afterward, and sets url.
  static async openBrowserOnly(t) {
    const studio = new Studio();
    studio.browser = await chromium.launch({ executablePath: browserPath(), args: FLAGS });
    t.after(() => studio.browser.close());
    return studio;
  }

  errors = []; // the console errors of all pages

  // call sends a request directly to the server, bypassing the browser.
  async call(method, route, body) {
    const content = body === undefined ? undefined : JSON.stringify(body);
    const response = await (this.dir ? this.#asAdmin(method, route, content) : fetch(this.url + route, { method, body: content }));
    assert.ok(response.ok, `${method} ${route}: ${response.status} ${response.ok ? "" : await response.text()}`);
    const text = await response.text();
    return text === "" ? undefined : JSON.parse(text);
  }

  // file returns one of the certificate files of a secured server.
  file(name) {
    return readFileSync(path.join(this.dir, "certificates", name));
  }

  // This uses https.request, because fetch does not support client certificates.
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

  // key creates an API key: key("ada", { Northwind: "Read" }), key("ops", "Operator").
  key(Account, permissions, properties = {}) {
    const grant =
      typeof permissions === "string" ? { SecurityClearance: permissions } : { SecurityClearance: "ValidUser", Permissions: permissions };
    return this.call("POST", "/admin/api-keys", { Account, Name: "first", ...grant, ...properties });
  }

  // page opens the Studio at a URL hash such as "#/databases", after calling prepare(page). A
  // console error fails the test unless expected(text) returns true. The browser has a client
  // certificate ({ pfx }, or { cert, key } as PEM), a session from an API key, or neither.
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

// setEditorText replaces the text of an editor. It deletes the old text first, because the browser
// would copy its style inline to the new text, which the Content Security Policy forbids.
export async function setEditorText(page, label, text) {
  await page.getByRole("textbox", { name: label }).press("Control+a");
  await page.keyboard.press("Delete");
  await page.keyboard.insertText(text);
  // close the completion list, which would capture the next key
  await page.keyboard.press("Escape");
}

// saveScreenshot writes a screenshot to docs/studio/NAME.png if ROOKERY_PICTURES is set.
export async function saveScreenshot(page, name) {
  if (!process.env.ROOKERY_PICTURES) return;
  mkdirSync(SCREENSHOT_DIR, { recursive: true });
  await page.screenshot({ path: path.join(SCREENSHOT_DIR, `${name}.png`) });
}

/** Options for a test that runs in "npm test" but is skipped in "npm run test:main". */
export const skipInMainRun = { skip: process.env.npm_lifecycle_event === "test:main" && "not one of the main paths" };
