// Kills and restarts nodes, and checks that the views agree with the API.

import assert from "node:assert/strict";
import { test } from "node:test";
import { isDeepStrictEqual } from "node:util";

import { startCluster, until } from "../../../test/e2e/nodes.mjs";
import { Server } from "../../../test/e2e/server.mjs";
import { assertAccessibleInBothThemes, saveScreenshot, Studio } from "./browser.mjs";

// These settings make the cluster react to a lost node within seconds. The election timeout is longer
// than the default, so that leadership moves only when the test moves it: with the default, a leader
// hands over as soon as a busy disk takes about a second for a sync.
const TIMEOUT_ARGS = [
  "--Cluster.ElectionTimeoutInMs=1500",
  "--Cluster.TimeBeforeRotatingPreferredNodeInSec=1",
  "--Cluster.TimeBeforeMovingToRehabInSec=2",
  "--Cluster.TimeBeforeAddingReplicaInSec=2",
  "--Cluster.StatsStabilizationTimeInSec=1",
];
const isUnreachableError = (text) => /ERR_(CONNECTION|EMPTY|SOCKET)|status of (400|503)/.test(text);

// waitForAgreement waits until readPage and readApi return equal values, and that value satisfies
// condition. It returns the value. what describes the awaited state in the failure message.
async function waitForAgreement(what, readPage, readApi, condition = () => true) {
  let both;
  await until(what, async () => isDeepStrictEqual(...(both = await Promise.all([readPage(), readApi()]))) && condition(both[1])).catch(
    (e) => assert.fail(`${e.message}: page and API are ${JSON.stringify(both)}`),
  );
  return both[1];
}

// readDiagram returns what the diagram of the Cluster view shows: the tag of the leader, the label
// of the term, the state of each node by tag (see getNodeState in cluster.ts), and the owner of
// each task by "DATABASE/TASK".
const readDiagram = (page) =>
  page.evaluate(() => {
    const all = (key, value) =>
      Object.fromEntries([...document.querySelectorAll(`[data-${key}]`)].map((e) => [e.dataset[key], e.dataset[value]]));
    const leaderBadge = document.querySelector("[data-leader]");
    return {
      leader: leaderBadge?.dataset.leader,
      term: leaderBadge?.textContent.trim(),
      nodes: all("node", "state"),
      owners: all("task", "owner"),
    };
  });

// cells returns, for each row of the page's tables, the texts of the cells with the given indexes.
// It skips the rows with the class "details".
const cells = (page, ...columns) =>
  page
    .locator("table.data-table tbody tr:not(.details), tr:has(> .task)")
    .evaluateAll((rows, columns) => rows.map((row) => columns.map((i) => row.cells[i].innerText.trim().replace(/\s+/g, " "))), columns);

test("the pages follow a cluster whose nodes are killed and restarted", async (t) => {
  const studio = await Studio.openBrowserOnly(t);
  const [a, b, c] = await startCluster(t, TIMEOUT_ARGS);
  t.after(() => assert.deepEqual(studio.errors, [], "errors on the console"));
  studio.url = a.url;
  const status = () => studio.call("GET", "/admin/cluster/status");
  const tasks = async () => (await studio.call("GET", "/admin/cluster/tasks")).Tasks;
  // readApi returns what readDiagram should return, according to the API.
  const readApi = async () => {
    const { Leader, Term, Nodes } = await status();
    const nodeState = (n) =>
      n.AwaySince ? "away" : !n.Responds ? "suspect" : n.Problems.length ? "unhealthy" : n.Draining ? "draining" : "up";
    return {
      leader: Leader ?? "",
      term: Leader ? `Term ${Term}` : "No leader",
      nodes: Object.fromEntries(Nodes.map((n) => [n.Tag, nodeState(n)])),
      owners: Object.fromEntries((await tasks()).filter((t) => t.Owner).map((t) => [`${t.Database}/${t.Name}`, t.Owner])),
    };
  };
  for (const [name, Members] of Object.entries({ Shop: ["A", "B"], Ledger: ["A", "B", "C"] })) {
    await studio.call("PUT", `/admin/databases?name=${name}`, { DatabaseName: name, Topology: { Members } });
    await studio.call("POST", `/databases/${name}/admin/expiration/config`, { Disabled: false, DeleteFrequencyInSec: 1 });
    await studio.call("POST", `/databases/${name}/admin/refresh/config`, { Disabled: false, RefreshFrequencyInSec: 1 });
  }
  await studio.call("POST", "/databases/Shop/studio/sample-data");

  const page = await studio.page("#/cluster", { expected: isUnreachableError, height: 860 });
  const visit = (hash) => page.evaluate((to) => (location.hash = `#/${to}`), hash);
  const click = (name) => page.getByRole("button", { name, exact: true }).click();
  const confirm = (name) => page.getByRole("dialog").getByRole("button", { name, exact: true }).click();
  const waitForDiagram = (what, condition) => waitForAgreement(what, () => readDiagram(page), readApi, condition);
  const allUp = (state) => state.leader && Object.values(state.nodes).join() === "up,up,up";
  // checkView waits for the one-time animations to end, and checks the accessibility of the view.
  // With a name, it also saves a screenshot for the manual.
  const checkView = async (name) => {
    await page.evaluate(() =>
      Promise.allSettled(
        document
          .getAnimations()
          .filter((a) => a.effect.getTiming().iterations === 1)
          .map((a) => a.finished),
      ),
    );
    if (name) await saveScreenshot(page, name);
    await assertAccessibleInBothThemes(page);
  };
  // There are four tasks: expiration and refresh in each of the two databases.
  await waitForDiagram("all nodes are up", (state) => allUp(state) && Object.keys(state.owners).length === 4);

  await t.test("a task is paused, restarted and assigned to a node", async () => {
    await visit("db/Ledger/tasks");
    await click("Pause Refresh");
    await click("More actions for Expiration");
    await click("Restart…");
    await confirm("Restart task");
    await click("More actions for Expiration");
    await click("Choose owner…");
    await page.getByLabel("Preferred node").selectOption("B");
    await confirm("Save");
    const rows = await waitForAgreement(
      "B owns the task",
      // These columns are Task, State and Owner.
      async () => (await cells(page, 1, 3, 0)).map(([task, ...rest]) => [task.split(/\s/)[0], ...rest]),
      async () =>
        (await tasks())
          .filter((t) => t.Database === "Ledger")
          .map((t) => [t.Name, t.State, t.Owner ? `${t.Owner} ${t.Why.replace("by hash", "assigned automatically")}` : "None"]),
      (rows) => rows[0].join() === "Expiration,Active,B preferred node",
    );
    assert.equal(rows[1][1], "Paused");
    await checkView();
    await click("Resume Refresh");
  });

  await t.test("when the leader is killed, another node is elected and tasks move", async () => {
    await visit("observer");
    await click("Suspend observer");
    await page.getByRole("heading", { name: "The observer is suspended" }).waitFor();
    await page.reload(); // clear the notifications
    await visit("cluster");
    await click("Resume observer");
    await click("Demote node C"); // C becomes a watcher, so A can hand over only to B
    await page.getByRole("row").filter({ hasText: "Watcher" }).waitFor();
    if ((await status()).Leader !== "B") await click("Hand over leadership");
    await waitForDiagram("B leads", (state) => state.leader === "B");
    await click("Promote node C");
    await until("C is a voter", async () => (await status()).Nodes[2].Role === "Member");
    await until("C sees itself as a voter", async () => "C" in (await (await fetch(`${c.url}/cluster/topology`)).json()).Topology.Members);
    await b.kill();
    const state = await waitForDiagram(
      "B is away",
      (state) => state.leader && state.nodes.B === "away" && !Object.values(state.owners).includes("B"),
    );
    const events = page.getByRole("list", { name: "Latest events" });
    const failWithEvents = async (e) => assert.fail(`${e.message}: the events are\n${await events.innerText()}`);
    for (const text of [
      `is the leader in term ${state.term.slice(5)}: node B stopped responding`,
      /Ledger: task Expiration moved from node B to node [AC] \(B is away/,
      "Shop: node B moved to rehab",
    ])
      await events.getByText(text).first().waitFor().catch(failWithEvents);
    await page.getByRole("heading", { name: "Node B does not respond" }).waitFor();
    await page.reload();
    await page.locator('[data-link="A-B"][data-state="down"]').waitFor({ state: "attached" });
    await checkView("cluster");
  });

  await t.test("the killed node's replica moves to rehab, and is replaced", async () => {
    await visit("db/Shop/replicas");
    // waitForReplicas waits until the replicas of Shop are as in want. Each replica is written as
    // its node, its role and, if it has one, its mentor, as in "B Rehab A".
    const waitForReplicas = (what, want) =>
      waitForAgreement(
        what,
        async () =>
          (await cells(page, 0, 1, 3)).map((row) =>
            row
              .map((text) => text.match(/^(Member|Promotable|Rehab|Leaving|[A-Z])?/)[0])
              .join(" ")
              .trim(),
          ),
        async () => {
          const d = (await status()).Databases.find((d) => d.Name === "Shop");
          return [
            ...d.Members.map((tag) => `${tag} Member`),
            ...d.CatchingUp.map((c) => `${c.Node} ${c.Role} ${c.Mentor}`),
            ...d.Leaving.map((tag) => `${tag} Leaving`),
          ];
        },
        (rows) => rows.join() === want,
      );
    await waitForReplicas("B is in rehab", "A Member,B Rehab A");
    await checkView("replicas");
    await page.getByLabel("Dynamic distribution").check();
    await until("C is a member", async () => (await status()).Databases.find((d) => d.Name === "Shop").Members.includes("C"));
    await visit("observer");
    await waitForAgreement(
      "the decisions are listed",
      () => page.locator("td .tag").evaluateAll((all) => all.map((e) => e.title)),
      async () => (await studio.call("GET", "/admin/cluster/observer/decisions")).ObserverLog.map((d) => d.Message),
    );
    await checkView();
    await visit("db/Shop/replicas");
    await b.start();
    await waitForReplicas("B has left the group", "A Member,C Member");
    await click("Add replica");
    await page.getByLabel("Mentor").selectOption("C");
    await confirm("Add replica");
    await waitForReplicas("B is a member again", "A Member,C Member,B Member");
    await click("Move node B up");
    await waitForReplicas("B is second", "A Member,B Member,C Member");
  });

  await t.test("a node is drained and resumed", async () => {
    await visit("cluster");
    await waitForDiagram("all nodes are up", allUp);
    await click("Drain node C");
    await confirm("Drain node");
    await page.getByRole("heading", { name: "Node C is safe to stop" }).waitFor();
    await waitForDiagram("C is draining", (state) => state.nodes.C === "draining" && !Object.values(state.owners).includes("C"));
    await checkView();
    await click("Resume node C");
    await waitForDiagram("all nodes are up", allUp);
  });

  await t.test("there is no leader without a majority, and reduced motion stops all animations", async () => {
    await Promise.all([b.kill(), c.kill()]);
    await waitForDiagram("there is no leader", (state) => !state.leader && state.nodes.B !== "up" && state.nodes.C !== "up");
    const countAnimations = () => page.evaluate(() => document.getAnimations().length);
    assert.ok((await countAnimations()) > 0);
    await page.emulateMedia({ reducedMotion: "reduce" });
    await until("all animations have stopped", async () => (await countAnimations()) === 0);
    await checkView();
    await Promise.all([b.start(), c.start()]);
    await waitForDiagram("all nodes are up", allUp);
  });

  await t.test("events survive the kill of their node, and are rendered as text", async () => {
    // Each failed attempt to add a node is logged as a refusal that quotes the cause: a URL that is
    // markup, or a server with a different election timeout (777). The repeated attempt must not be
    // listed twice.
    const markup = "<img src=x onerror=alert(1)>";
    const other = await Server.start(t, ["--RunInMemory=true", "--Cluster.ElectionTimeoutInMs=777"]);
    for (const url of [markup, markup, other.url])
      await assert.rejects(studio.call("PUT", `/admin/cluster/node?url=${encodeURIComponent(url)}`));
    const log = (query = "") => studio.call("GET", `/admin/cluster/events?pageSize=2048${query}`);
    let before;
    await until("all events are saved", async () => (before = await log()).Saved === before.Last);
    await visit("events");
    await page.getByText(markup).waitFor();
    await a.kill();
    await page.getByText("Last seen").waitFor();
    await a.start();
    await page.getByText("after an unclean shutdown").waitFor();
    assert.deepEqual((await log(`&before=${before.Last + 1}`)).Results, before.Results);
    await checkView();
    await page.getByLabel("Kind").selectOption("Refusal");
    await waitForAgreement(
      "the refusals are listed",
      async () => (await cells(page, 2)).flat(),
      async () => (await log("&kind=refusal")).Results.map((e) => e.Text),
      (texts) => texts.filter((text) => text.includes(markup)).length === 1 && texts.some((text) => text.includes("777")),
    );
  });
});

// These states cannot be produced with real nodes on one machine, so the test mocks the cluster
// status, starting from that of a single server.
test("the page shows a one-way partition, an unhealthy node, differing settings and a pending upgrade", async (t) => {
  const studio = await Studio.open(t, { sample: true });
  const status = await studio.call("GET", "/admin/cluster/status");
  const node = (Tag, overrides) => ({ ...status.Nodes[0], Tag, Role: "Member", Responds: true, Problems: [], ...overrides });
  status.Nodes = [
    node("A", { Role: "Leader" }),
    node("B", { Unreached: ["C"], Problems: [{ Kind: "SettingDiffers", Text: "Some.Setting is 5 on node B and 15 on node A." }] }),
    node("C", { Problems: [{ Kind: "DiskFull", Database: "Northwind", Text: "No space is left." }] }),
    node("D"),
  ];
  status.Upgrade = { State: "Ready", Text: "All nodes support cluster version 3." };
  Object.assign(status.Databases[0], {
    Promotables: ["D"],
    CatchingUp: [{ Node: "D", Role: "Promotable", Mentor: "A", Status: "ChangeVectorNotMerged" }],
    Links: [{ From: "A", To: "D", Connected: true, Pending: 4210, PendingBytes: 9e6, LagInMs: 8000 }],
  });
  const page = await studio.page("#/cluster", {
    prepare: (page) => page.route("**/admin/cluster/status", (route) => route.fulfill({ json: status })),
  });
  for (const text of [
    "B can't reach C",
    "4,210 to go",
    "Can't connect to C.",
    "Some.Setting is 5 on node B",
    "All nodes support cluster version 3.",
  ])
    await page.getByText(text).first().waitFor();
  assert.deepEqual((await readDiagram(page)).nodes, { A: "up", B: "settings-mismatch", C: "unhealthy", D: "up" });
  await assertAccessibleInBothThemes(page);
  await page.getByRole("button", { name: "Finish upgrade" }).click();
  await page.getByRole("dialog").getByRole("button", { name: "Finish upgrade" }).click();
  await page.getByText("Upgrade finished.").waitFor();
});
