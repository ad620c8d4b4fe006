// Takes new servers to a cluster through the setup page. Times are reported but not asserted,
// because they depend on the machine.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { readdirSync, readFileSync } from "node:fs";
import path from "node:path";
import { test } from "node:test";
import tls from "node:tls";

import { startCluster, until } from "../../../test/e2e/nodes.mjs";
import { freePort } from "../../../test/e2e/recorder.mjs";
import { BINARY, Server } from "../../../test/e2e/server.mjs";
import { assertFitsPhone, heading, isRejectedRequest } from "./backups.mjs";
import { assertAccessible, saveScreenshot, Studio, tempDir } from "./browser.mjs";
import { Steps } from "./steps.mjs";

const RECORD_SECONDS = 37; // RavenDB's record from three machines to a replicated database
// TestPebble_SetupPageOrdersPublicCertificate in test/e2e starts a test CA, and describes it here.
const ACME = JSON.parse(process.env.ROOKERY_TEST_ACME ?? "null");

// Operator sets up new servers in a browser.
class Operator {
  steps = new Steps();

  constructor(t, studio) {
    this.t = t;
    this.studio = studio;
  }

  static async open(t) {
    return new Operator(t, await Studio.openBrowserOnly(t));
  }

  // newNode starts a new server, opens its setup page, and enters the address.
  async newNode({ args = [], host = "127.0.0.1" } = {}) {
    const node = { port: await freePort() };
    this.t.after(() => node.server?.kill()); // before its directory is removed
    node.dir = tempDir(this.t);
    node.url = (scheme) => `${scheme}://127.0.0.1:${node.port}`;
    // Only the browser can resolve the test's host name, so the nodes use IP addresses.
    if (host !== "127.0.0.1") args = [...args, `--PublicServerUrl.Tcp=${node.url("tcp")}`];
    // The empty values cancel the arguments that Server.start adds.
    node.start = async () => {
      node.server = await Server.start(this.t, ["--setup", "--ServerUrl=", "--Setup.Mode=", `--DataDir=${node.dir}`, ...args], {
        startMs: 60_000,
      });
    };
    await node.start();
    node.link = new URL(node.server.url);
    this.studio.url = node.link.origin;
    node.page = await this.studio.page(node.link.hash, { expected: isRejectedRequest, width: 900 });
    await node.page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
    await this.steps.fill(node.page, "Host", host);
    await this.steps.fill(node.page, "Port", node.port);
    return node;
  }

  async chooseJoin({ page }, command) {
    await this.steps.click(page, "Join a cluster", "radio");
    await this.steps.fill(page, "Join command from the first node", command);
  }

  async submit({ page }, tag) {
    await this.steps.click(page, "Start node");
    await heading(page, `Node ${tag} is running`).or(page.getByRole("alert")).first().waitFor({ timeout: 90_000 });
    assert.deepEqual(await page.getByRole("alert").allInnerTexts(), []);
  }

  async submitAndFail({ page, dir }, message) {
    await this.steps.click(page, "Start node");
    assert.match(await page.getByRole("alert").innerText({ timeout: 90_000 }), message);
    assert.deepEqual(readdirSync(dir), ["lock"]);
  }

  async copy({ page }, noun) {
    await this.steps.click(page, `Copy ${noun}`);
    return page.evaluate(() => navigator.clipboard.readText());
  }

  // createDatabase opens the Studio of the first node and creates a database there. It then waits
  // until a document has reached all nodes, and returns the page.
  async createDatabase(nodes, scheme) {
    const [first] = nodes;
    const key = scheme === "https" && (await this.copy(first, "key"));
    const [page] = await Promise.all([first.page.context().waitForEvent("page"), this.steps.follow(first.page, "Open the Studio")]);
    if (key) {
      await this.steps.fill(page, "API key", key);
      await this.steps.click(page, "Sign in");
      this.studio.dir = first.dir;
    }
    await this.steps.click(page, "Create database");
    await this.steps.fill(page, "Name", "Shop");
    await this.steps.click(page, "Create");
    await page.waitForURL(/db\/Shop/);
    await this.assertReplicates(nodes, scheme, "notes/1");
    return page;
  }

  async assertReplicates(nodes, scheme, id) {
    const route = `/databases/Shop/docs?id=${id}`;
    this.studio.url = nodes[0].url(scheme);
    await this.studio.call("PUT", route, {});
    await until(
      "all nodes vote",
      async () => Object.keys((await this.studio.call("GET", "/cluster/topology")).Topology.Members).length === nodes.length,
    );
    for (const node of nodes) {
      this.studio.url = node.url(scheme);
      await until(`${id} is on ${this.studio.url}`, () => this.studio.call("GET", route).catch(() => false));
    }
    assert.deepEqual(this.studio.errors, [], "errors on the console");
  }
}

for (const [kind, scheme] of Object.entries({ secured: "https", unsecured: "http" })) {
  test(`three new servers become one ${kind} cluster`, async (t) => {
    const operator = await Operator.open(t);
    const nodes = [await operator.newNode()];
    if (kind === "unsecured") await operator.steps.click(nodes[0].page, "New unsecured cluster", "radio");
    await operator.submit(nodes[0], "A");
    const command = await operator.copy(nodes[0], "command");
    for (const tag of ["B", "C"]) {
      const node = await operator.newNode();
      await operator.chooseJoin(node, command);
      await operator.submit(node, tag);
      nodes.push(node);
    }
    const page = await operator.createDatabase(nodes, scheme);
    t.diagnostic(`${kind} cluster: ${operator.steps}; the record is ${RECORD_SECONDS} s`);

    const footer = page.getByRole("contentinfo");
    await footer.getByText("Node A").waitFor();
    assert.equal(await footer.getByText("Production mode").isVisible(), kind === "secured");
    await assertAccessible(page);

    // The page has closed, and a restart with the same arguments does not open it again.
    const last = nodes[2];
    await assert.rejects(fetch(last.link));
    assert.doesNotMatch(readFileSync(path.join(last.dir, "setup.json"), "utf8"), /Cluster\./);
    await last.server.terminate();
    await last.start();
    assert.equal(last.server.url, last.url(scheme));
    await operator.assertReplicates(nodes, scheme, "notes/2");
    await last.page.goto(`${last.server.url}/studio/${last.link.hash}`);
    await last.page.getByText("This server is already set up.").waitFor();
  });
}

test("for comparison, three commands start an unsecured cluster", async (t) => {
  const operator = new Operator(t, new Studio());
  const nodes = (await startCluster(t)).map(({ url }) => ({ url: () => url }));
  execFileSync(BINARY, ["database", "create", `${nodes[0].url()}/Shop`, "--replicas", "3"]);
  await operator.assertReplicates(nodes, "http", "notes/1");
  t.diagnostic(`command line: ${operator.steps}; the record is ${RECORD_SECONDS} s`);
});

test("a failed attempt leaves no files, and can be corrected", async (t) => {
  const operator = await Operator.open(t);
  const checkLayout = async (page) => {
    await assertAccessible(page);
    await assertFitsPhone(page);
  };
  const a = await operator.newNode();
  await checkLayout(a.page);
  await a.page.setViewportSize({ width: 720, height: 650 }); // leaves out the path of the data directory
  await saveScreenshot(a.page, "setup");
  await operator.submit(a, "A");
  await checkLayout(a.page);
  const { studio, steps } = operator;
  Object.assign(studio, { url: a.url("https"), dir: a.dir });
  for (const name of ["admin.pfx", "ca.pem"]) {
    const [download] = await Promise.all([a.page.waitForEvent("download"), steps.click(a.page, `Download ${name}`)]);
    assert.deepEqual(readFileSync(await download.path()), studio.file(name));
  }
  const revoked = await studio.call("POST", "/admin/join-tokens", {});
  await studio.call("DELETE", `/admin/join-tokens?id=${revoked.Id}`);

  const b = await operator.newNode();
  await steps.fill(b.page, "Port", a.port);
  await operator.submitAndFail(b, /already in use/);
  await steps.fill(b.page, "Port", b.port);
  await operator.chooseJoin(b, revoked.Command);
  await operator.submitAndFail(b, /does not know this join token/);
  await operator.chooseJoin(b, await operator.copy(a, "command"));
  await operator.submit(b, "B");
});

test("the page needs its code, stops on a signal, and is refused with data or in a playground", async (t) => {
  const operator = await Operator.open(t);
  const node = await operator.newNode();
  const page = await operator.studio.page("#/setup?code=wrong", { expected: isRejectedRequest });
  await page.getByText("the setup code is wrong").waitFor();
  assert.equal((await node.server.terminate()).code, 0);

  await (await Server.start(t, [`--DataDir=${node.dir}`], { startMs: 60_000 })).terminate();
  await assert.rejects(node.start(), /only for a new server/);
  await assert.rejects(operator.newNode({ args: ["--playground"] }), /a playground has no setup page/);
});

test("the nodes get a public certificate", { skip: !ACME && "needs Pebble: run make acme" }, async (t) => {
  const operator = await Operator.open(t);
  const { steps } = operator;
  const host = "db.rookery.test";
  const newNode = async (names, args = []) => {
    const node = await operator.newNode({ host, args: [...ACME.args, ...args] });
    await steps.fill(node.page, "Listen address", "127.0.0.1");
    await steps.click(node.page, /^Order a public certificate/, "checkbox");
    await steps.fill(node.page, "Certificate names", names);
    await steps.click(node.page, /^I agree .* https:\/\/127\.0\.0\.1:/, "checkbox");
    return node;
  };
  const submit = async (node, tag) => {
    await operator.submit(node, tag);
    const socket = tls.connect({ host: "127.0.0.1", port: node.port, servername: host, ca: ACME.roots });
    await once(socket, "secureConnect");
    socket.destroy();
  };

  const nodes = [await newNode(`${host} blocked.test`)];
  await operator.submitAndFail(nodes[0], /order the public certificate.*blocked\.test/);
  await assertAccessible(nodes[0].page);
  await steps.fill(nodes[0].page, "Certificate names", "*.rookery.test");
  await submit(nodes[0], "A");
  const command = (await operator.copy(nodes[0], "command")).replace(host, "127.0.0.1");
  for (const tag of ["B", "C"]) {
    const node = await newNode("*.rookery.test");
    await operator.chooseJoin(node, command);
    await submit(node, tag);
    nodes.push(node);
  }
  await operator.createDatabase(nodes, "https");

  const withoutHook = ["--Security.Certificate.Dns.Exec=", `--Security.Certificate.LetsEncrypt.HttpAddress=${ACME.httpAddress}`];
  await submit(await newNode("", withoutHook), "A");
});
