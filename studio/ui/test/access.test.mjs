// Tests for the views under Access: certificates, API keys, join tokens, the certificate authority
// and the audit log.

import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import path from "node:path";
import { suite, test } from "node:test";
import { inflateRawSync } from "node:zlib";

import { Server } from "../../../test/e2e/server.mjs";
import { assertAccessible, assertAccessibleInBothThemes, saveScreenshot, isForbidden, signIn, Studio, tempDir } from "./browser.mjs";

const DAY_MS = 86_400_000;

const openAsAdmin = (studio, hash, options) => studio.page(hash, { certificate: { pfx: studio.file("admin.pfx") }, ...options });
const click = (within, name) => within.getByRole("button", { name, exact: true }).click();

// downloadFromArchive confirms the open dialog, and returns the content of one file of the ZIP
// archive that is then downloaded. It does not parse the archive. The name first occurs in the
// file's local header, where the two bytes before it give the length of an extra field. The
// compressed content follows the name and that field.
async function downloadFromArchive(page, name) {
  const [download] = await Promise.all([page.waitForEvent("download"), click(page, "Create and download")]);
  const zip = readFileSync(await download.path());
  const offset = zip.indexOf(name);
  await page.getByRole("dialog").waitFor({ state: "detached" });
  return inflateRawSync(zip.subarray(offset + name.length + zip.readUInt16LE(offset - 2)));
}

suite("access", () => {
  test("a certificate is created, used, edited, replaced, revoked and uploaded", async (t) => {
    const studio = await Studio.open(t, { secured: true, sample: true });
    const page = await openAsAdmin(studio, "#/access", { expected: (text) => text.includes("status of 400") });
    const dialog = page.getByRole("dialog");
    const rows = page.getByRole("region", { name: "Certificates" }).getByRole("row", { name: /web-shop/ });
    await page.getByRole("heading", { name: "No one's access expires in the next 30 days" }).waitFor();
    assert.ok(await page.getByRole("button", { name: "Revoke admin" }).isDisabled());
    await click(page, "Signed in as admin");
    await dialog.getByText("restart the browser").waitFor();
    await assertAccessible(page);
    await page.keyboard.press("Escape");

    await click(page, "New certificate");
    await dialog.getByLabel("Name").fill("web-shop");
    await dialog.getByLabel("Access to Northwind").selectOption("Read");
    await dialog.getByLabel("PFX password").fill("sesame");
    await assertAccessible(page);
    const pfx = await downloadFromArchive(page, "client.pfx");
    await rows.getByText("Northwind read", { exact: true }).waitFor();
    const user = await studio.page("#/db/Northwind/documents", {
      certificate: { pfx, passphrase: "sesame" },
      expected: (text) => isForbidden(text) || text.includes("net::ERR_"),
    });
    await user.getByRole("button", { name: "Signed in as web-shop" }).waitFor();

    await click(page, "Edit web-shop");
    await dialog.getByLabel("Access to Northwind").selectOption("ReadWrite");
    await click(dialog, "Save");
    await user.getByRole("link", { name: "New document" }).waitFor();

    await click(page, "Replace web-shop");
    await dialog.getByLabel("Revoke the old certificate now").check();
    const pem = await downloadFromArchive(page, "client.pem");
    await user.getByText(/certificate "web-shop".*(not registered|revoked)/).waitFor(); // on the sign-in page
    await user.context().close();
    await page.reload();
    await rows.getByText("Northwind read-write").waitFor();

    await click(page, "Revoke web-shop");
    await click(dialog, "Revoke certificate");
    await rows.waitFor({ state: "detached" });

    await click(page, "Upload certificate");
    const choose = (name, content) =>
      dialog.getByLabel("Certificate file").setInputFiles({ name, mimeType: "text/plain", buffer: Buffer.from(content) });
    await choose("web-shop.crt", "no certificate");
    await click(dialog, "Upload");
    await dialog.getByRole("alert").getByText("cannot read a certificate").waitFor();
    await choose("web-shop.pem", pem);
    await dialog.getByRole("radio", { name: /^Operator/ }).check();
    const [request] = await Promise.all([page.waitForRequest((r) => r.method() === "PUT"), click(dialog, "Upload")]);
    // The chosen file also holds the private key, which must not leave the browser.
    assert.doesNotMatch(atob(request.postDataJSON().Certificate), /PRIVATE KEY/);
    await rows.getByText("Operator").waitFor();
    const operator = await studio.page("#/access", { certificate: { cert: pem, key: pem } });
    await click(operator, "New certificate");
    assert.equal(await operator.getByRole("radio").count(), 2, "an operator must be offered only two clearances");
  });

  test("expiring credentials come first; keys are shown once, replaced and revoked", async (t) => {
    const studio = await Studio.open(t, { secured: true, sample: true });
    const inDays = (n) => new Date(Date.now() + n * DAY_MS).toISOString();
    await studio.key("grafana", { Northwind: "Read" }, { Name: "dashboards" });
    await studio.key("warehouse", { Northwind: "ReadWrite" }, { NotAfter: inDays(9) });
    const page = await openAsAdmin(studio, "#/access", { width: 1440, height: 900 });
    const dialog = page.getByRole("dialog");
    const keys = page.getByRole("region", { name: "API keys" });
    await page.getByRole("heading", { name: "1 credential expires in 9 days" }).waitFor();
    assert.match(await keys.getByRole("row").nth(1).innerText(), /warehouse[^]*Never[^]*in 9 days/);

    await click(page, "Replace warehouse / first");
    await dialog.getByLabel("Key name").fill("second");
    await assertAccessible(page);
    await click(dialog, "Create key");
    const key = await dialog.locator("code").innerText();
    await assertAccessible(page);
    await click(dialog, "Done");
    await page.getByRole("heading", { name: "No one's access expires" }).waitFor();
    assert.equal(await keys.getByRole("cell", { name: "warehouse", exact: true }).getAttribute("rowspan"), "2");
    assert.ok(!(await page.content()).includes(key));

    const user = await studio.page("#/db/Northwind/patch", { expected: isForbidden });
    await signIn(user, key);
    // The new key has the write access of the old one, so the Patch view shows its editor.
    await user.getByRole("textbox").first().waitFor();
    await user.context().close();
    await keys
      .getByRole("row", { name: /second/ })
      .getByRole("cell", { name: /^(just now|\d+ (s|min) ago)$/ })
      .waitFor();

    await click(page, "New certificate");
    await dialog.getByLabel("Name").fill("reporting");
    await dialog.getByLabel("Access to Northwind").selectOption("Read");
    await downloadFromArchive(page, "client.pem");
    await studio.call("POST", "/admin/join-tokens", { Name: "rack 2", Role: "Member", MaxUses: 2 });
    await page.reload();
    await page.getByText("0 of 2").waitFor();
    await saveScreenshot(page, "access");
    await assertAccessibleInBothThemes(page);

    await click(page, "Edit grafana / dashboards");
    await dialog.getByLabel("Access to Northwind").selectOption("");
    await click(dialog, "Save");
    await keys
      .getByRole("row", { name: /grafana/ })
      .getByText("None")
      .waitFor();
    await click(page, "Revoke warehouse / first");
    await click(dialog, "Revoke key");
    await keys.getByText("first").waitFor({ state: "detached" });
    await page.getByLabel("Filter by name").fill("GRAF");
    await page.getByText("No certificates match.").waitFor();
    assert.equal(await keys.getByRole("row").count(), 2);
  });

  test("a node joins with the command from Add node, and the certificate authority is rotated", async (t) => {
    const studio = await Studio.open(t, { secured: true });
    const page = await studio.page("#/cluster", { key: (await studio.key("root", "ClusterAdmin")).Key });
    const dialog = page.getByRole("dialog");
    await click(page, "Add node");
    await dialog.getByLabel("Token name").fill("rack 2");
    await dialog.getByLabel("Number of nodes").fill("2");
    await assertAccessible(page);
    await click(dialog, "Create join token");
    const [program, verb, ...args] = (await dialog.locator("code").innerText()).split(" ");
    assert.deepEqual([program, verb], ["rookery", "serve"]);
    await click(dialog, "Done");
    await Server.start(t, ["--secure", "--ServerUrl=https://127.0.0.1:0", `--DataDir=${tempDir(t)}`, ...args], { startMs: 60_000 });
    await page.getByRole("heading", { name: "Both nodes are up" }).waitFor();

    await page.getByRole("link", { name: "Access" }).click();
    await page
      .getByRole("row", { name: /rack 2/ })
      .getByText("1 of 2")
      .waitFor();
    await click(page, "Revoke rack 2");
    await click(dialog, "Revoke token");
    await page.getByRole("row", { name: /rack 2/ }).waitFor({ state: "detached" });

    await page.getByRole("link", { name: "Certificate authority" }).click();
    const current = page.getByRole("heading", { name: "Every node has a current certificate" });
    const nodes = page.getByRole("region", { name: "Node certificates" });
    await current.waitFor();
    const { Authorities } = await studio.call("GET", "/admin/certificates/authority");
    const signedByOld = nodes.getByText(Authorities[0].Id);
    await signedByOld.nth(1).waitFor();
    await click(page, "Rotate authority");
    await assertAccessible(page);
    await click(dialog, "Rotate authority");
    await signedByOld.first().waitFor({ state: "detached" });
    await current.waitFor();
    await assertAccessibleInBothThemes(page);
    const [download] = await Promise.all([page.waitForEvent("download"), click(page, "Download ca.pem")]);
    const [signing] = (await studio.call("GET", "/admin/certificates/authority")).Authorities;
    assert.equal(new X509Certificate(readFileSync(await download.path())).raw.toString("base64"), signing.Certificate);
  });

  test("the audit log is paged and verified", async (t) => {
    const studio = await Studio.open(t, { secured: true, args: [] });
    const { Id, Key } = await studio.key("ada", "Operator");
    for (let i = 0; i < 110; i++)
      await studio.call("POST", "/admin/api-keys/edit", { Id, Name: `name ${i}`, SecurityClearance: "Operator" });
    const page = await studio.page("#/audit", { key: Key });
    // A page has 50 entries, newest first. numbers holds the entry numbers up to the first of the
    // third page, and the table below pairs each button with the index of the entry that then comes
    // first.
    const numbers = (await studio.call("GET", "/admin/audit?pageSize=101")).Results.map((e) => String(e.Number));
    const waitForFirstRow = (i) => page.getByRole("row").nth(1).getByRole("cell").first().getByText(numbers[i], { exact: true }).waitFor();
    await waitForFirstRow(0);
    assert.equal(await page.getByRole("row").count(), 51);
    for (const [button, first] of [
      ["Older", 50],
      ["Older", 100],
      ["Newer", 50],
      ["Newer", 0],
    ]) {
      await click(page, button);
      await waitForFirstRow(first);
    }
    assert.ok(await page.getByRole("button", { name: "Newest" }).isDisabled());
    await click(page, "Verify log");
    await page.getByRole("heading", { name: "The audit log is intact" }).waitFor();
    await assertAccessibleInBothThemes(page);

    // Tamper with an entry on the disk.
    const folder = path.join(studio.dir, "audit");
    const file = path.join(
      folder,
      readdirSync(folder).find((name) => name.endsWith(".ndjson")),
    );
    writeFileSync(file, readFileSync(file, "utf8").replace("admin", "nimda"));
    await click(page, "Verify log");
    await page.getByRole("heading", { name: "The audit log was changed or damaged" }).waitFor();
    await page.getByRole("main").getByRole("listitem").first().waitFor();
  });
});
