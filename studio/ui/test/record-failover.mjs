// Records the first exercise of docs/operate/failover.md as an animated image: the Cluster view
// above the output of the demo. Run it with "make recording".

import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { copyFileSync, statSync } from "node:fs";
import path from "node:path";
import { test } from "node:test";
import { setInterval } from "node:timers/promises";

import { until } from "../../../test/e2e/nodes.mjs";
import { BINARY, Server } from "../../../test/e2e/server.mjs";
import { Studio, tempDir } from "./browser.mjs";

const OUTPUT = new URL("../../../docs/images/failover.webp", import.meta.url);
const OUTPUT_BYTES_MAX = 1_000_000;
const FRAME_MS = 1000;
const SPEEDUP = 2;
const SCENE_FRAMES_MAX = 90;
const TRAILING_FRAMES = 4; // let the viewer read the outcome of a scene

// showTerminal runs in the page, and shows the last lines of text below the Studio.
function showTerminal(text) {
  const terminal = document.querySelector("body > pre") ?? document.body.appendChild(document.createElement("pre"));
  document.getElementById("app").style.height = "calc(100% - 160px)";
  terminal.style.cssText =
    "height: 160px; padding: 10px 16px; background: #111; color: #eee; font: 13px/20px monospace; white-space: pre; overflow: hidden";
  terminal.textContent = text.split("\n").filter(Boolean).slice(-7).join("\n");
}

test("record the failover demo", async (t) => {
  const studio = await Studio.openBrowserOnly(t);
  const dir = tempDir(t);
  const demo = new Server(spawn(BINARY, ["demo", "--nodes", "3", "--url", "http://127.0.0.1:0"]));
  t.after(() => demo.terminate());
  await until("the demo has started", () => demo.output.includes("Nodes and replication"));
  studio.url = /^ +C +(\S+)\/studio/m.exec(demo.output)[1];
  const page = await studio.page("#/cluster", { width: 1100, height: 800 });
  await page.emulateMedia({ reducedMotion: "reduce" });
  await page.getByRole("heading", { name: "All 3 nodes are up" }).waitFor();

  const frameFiles = [];
  // recordScene types a command, and takes screenshots until the demo has printed outcome.
  async function recordScene(command, outcome) {
    demo.output = `> ${command}\n`;
    demo.child.stdin.write(`${command}\n`);
    let [frames, trailing] = [0, 0];
    for await (const _ of setInterval(FRAME_MS)) {
      assert.ok(++frames < SCENE_FRAMES_MAX, `the demo did not print "${outcome}":\n${demo.output}`);
      const file = path.join(dir, `${frameFiles.length}.png`);
      await page.evaluate(showTerminal, demo.output);
      await page.screenshot({ path: file });
      frameFiles.push(file);
      if (demo.output.includes(outcome) && ++trailing === TRAILING_FRAMES) return;
    }
  }
  await recordScene("status", "with no errors");
  await recordScene("kill A", "node A removed from the group");
  await recordScene("heal", "the cluster has recovered");
  await recordScene("status", "with no errors");

  const image = path.join(dir, "failover.webp");
  // Without key frames, each frame stores only the pixels that have changed.
  execFileSync("img2webp", ["-kmax", "0", "-d", String(FRAME_MS / SPEEDUP), ...frameFiles, "-o", image]);
  assert.ok(statSync(image).size < OUTPUT_BYTES_MAX, `the recording has ${statSync(image).size} bytes`);
  copyFileSync(image, OUTPUT);
});
