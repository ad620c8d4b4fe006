// A real browser at the real binary. Each page fails its test when anything reaches the console as an error.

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
const PICTURES = fileURLToPath(new URL("../../../docs/studio", import.meta.url));
const NAMES = ["chromium", "chromium-browser", "google-chrome", "google-chrome-stable", "chrome"];
// The last one gives this machine a name that pages don't take for loopback.
const FLAGS = ["--disable-background-networking", "--disable-sync", "--host-resolver-rules=MAP db.rookery.test 127.0.0.1"];

// browserPath is the browser of ROOKERY_BROWSER, or the first one on PATH.
export function browserPath() {
  if (process.env.ROOKERY_BROWSER) return process.env.ROOKERY_BROWSER;
  for (const name of NAMES) {
    for (const dir of (process.env.PATH ?? "").split(path.delimiter)) {
      try {
        accessSync(path.join(dir, name), constants.X_OK);
        return path.join(dir, name);
      } catch {
        /* the next one */
      }
    }
  }
  throw new Error(`no browser: none of ${NAMES.join(", ")} is on PATH, and ROOKERY_BROWSER names none`);
}

export { tempDir };

export class Studio {
  // open starts a server and a browser, both gone when the suite t ends. sample: with the sample data in database Northwind; args: settings of the server.
  // secured: with TLS, and call is its first administrator.
  static async open(t, { sample = false, secured = false, args = ["--RunInMemory=true"] } = {}) {
    const studio = new Studio();
    t.after(() => studio.browser?.close()); // before the end of the server, which pages would complain about
    if (secured) {
      studio.dir = tempDir(t);
      args = ["--secure", "--ServerUrl=https://127.0.0.1:0", `--DataDir=${studio.dir}`, ...args];
    }
    studio.server = await Server.start(t, args, secured ? { startMs: 60_000 } : {}); // finding an RSA key takes a random time
    studio.url = studio.server.url;
    studio.browser = await chromium.launch({ executablePath: browserPath(), args: FLAGS });
    t.after(() => assert.deepEqual(studio.errors, [], "errors on the console")); // last: what follows a hook that fails is left out
    if (sample) {
      await studio.call("PUT", "/admin/databases?name=Northwind", { DatabaseName: "Northwind" });
      await studio.call("POST", "/databases/Northwind/studio/sample-data");
    }
    return studio;
  }

  // beside starts only a browser, for servers that the test starts afterwards: it sets url.
  static async beside(t) {
    const studio = new Studio();
    studio.browser = await chromium.launch({ executablePath: browserPath(), args: FLAGS });
    t.after(() => studio.browser.close());
    return studio;
  }

  errors = []; // that reached the console of any page

  // call speaks with the server past the browser.
  async call(method, to, body) {
    const content = body === undefined ? undefined : JSON.stringify(body);
    const answer = await (this.dir ? this.#asAdmin(method, to, content) : fetch(this.url + to, { method, body: content }));
    assert.ok(answer.ok, `${method} ${to}: ${answer.status} ${answer.ok ? "" : await answer.text()}`);
    const text = await answer.text();
    return text === "" ? undefined : JSON.parse(text);
  }

  // file returns one of the certificates of a secured server.
  file(name) {
    return readFileSync(path.join(this.dir, "certificates", name));
  }

  // fetch takes no client certificate.
  async #asAdmin(method, to, body = "") {
    const pem = this.file("admin.pem");
    const options = { method, ca: this.file("ca.pem"), cert: pem, key: pem, headers: { "Content-Length": Buffer.byteLength(body) } };
    const answer = await new Promise((resolve, reject) =>
      https
        .request(this.url + to, options, resolve)
        .on("error", reject)
        .end(body),
    );
    const content = await buffer(answer);
    return new Response(content.length ? content : null, { status: answer.statusCode });
  }

  // key creates an API key: key("ada", { Northwind: "Read" }), key("ops", "Operator").
  key(Account, rights, more = {}) {
    const grant = typeof rights === "string" ? { SecurityClearance: rights } : { SecurityClearance: "ValidUser", Permissions: rights };
    return this.call("POST", "/admin/api-keys", { Account, Name: "first", ...grant, ...more });
  }

  // page opens the Studio at a place such as "#/databases", after prepare(page). Errors on its console fail the test, unless expected(text) says that they belong to it.
  // The browser has a certificate ({ pfx }, or { cert, key } as PEM), or a session from an API key, or neither.
  async page(
    place = "",
    { theme = "light", expected = () => false, width = 1280, height = 800, prepare = () => {}, certificate, key } = {},
  ) {
    const context = await this.browser.newContext({
      viewport: { width, height },
      colorScheme: theme,
      acceptDownloads: true,
      ignoreHTTPSErrors: true, // the browser doesn't know the cluster's authority
      clientCertificates: certificate && [{ origin: this.url, ...certificate }],
    });
    if (key) {
      const answer = await context.request.post(`${this.url}/studio-session`, { data: { Key: key }, headers: { Origin: this.url } });
      assert.equal(answer.status(), 204, await answer.text());
    }
    const page = await context.newPage();
    page.on("console", (message) => message.type() === "error" && !expected(message.text()) && this.errors.push(message.text()));
    page.on("pageerror", (error) => this.errors.push(String(error)));
    page.setDefaultTimeout(30_000);
    await prepare(page);
    await page.goto(`${this.url}/studio/${place}`);
    return page;
  }
}

// refused is for the option expected: the server has turned a request down.
export const refused = (text) => text.includes("status of 403");

// signIn fills in the sign-in page.
export async function signIn(page, key) {
  await page.getByLabel("API key", { exact: true }).fill(key);
  await page.getByRole("button", { name: "Sign in", exact: true }).click();
}

// accessible holds what page shows now against the rules of WCAG 2.2 AA.
export async function accessible(page) {
  await page.evaluate(AXE); // the security policy allows no script element
  const { violations } = await page.evaluate(() => globalThis.axe.run({ runOnly: ["wcag2a", "wcag2aa", "wcag21aa", "wcag22aa"] }));
  assert.deepEqual(
    violations.map((v) => `${v.id}: ${v.nodes.map((n) => `${n.target} ${n.any[0]?.message ?? ""}`).join("; ")}`),
    [],
  );
}

// accessibleInBoth is accessible in the theme that page shows, and in the other one, which it leaves again.
export async function accessibleInBoth(page) {
  for (const _ of ["this theme", "the other one"]) {
    await accessible(page);
    await page.getByRole("button", { name: /^(Dark|Light) theme$/ }).click();
  }
}

// write replaces the text of an editor. What is there goes first: a browser would give new text the style of the old, which the security policy forbids.
export async function write(page, label, text) {
  await page.getByRole("textbox", { name: label }).press("Control+a");
  await page.keyboard.press("Delete");
  await page.keyboard.insertText(text);
  await page.keyboard.press("Escape"); // completion would take the next key
}

// picture writes what page shows to docs/studio/NAME.png when ROOKERY_PICTURES is set.
export async function picture(page, name) {
  if (!process.env.ROOKERY_PICTURES) return;
  mkdirSync(PICTURES, { recursive: true });
  await page.screenshot({ path: path.join(PICTURES, `${name}.png`) });
}

/** Options for a test that "npm run test:main" leaves to "npm test". */
export const notMain = { skip: process.env.npm_lifecycle_event === "test:main" && "not one of the main paths" };
