// Starts and stops the real binary as the test drivers of the official clients do. A test driver is
// the harness with which a client's own test suite runs a server.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import path from "node:path";
import { fileURLToPath } from "node:url";

import { freePort, record, TRAFFIC_DIR } from "./recorder.mjs";

const here = path.dirname(fileURLToPath(import.meta.url));

// BINARY is the path of the binary under test: the output of "make build", or ROOKERY_BIN if set.
export const BINARY = process.env.ROOKERY_BIN ?? path.join(here, "..", "..", "bin", "rookery");

const START_TIMEOUT_MS = 5000; // as long as the test drivers wait for a server to start
const STOP_TIMEOUT_MS = 10000;

const runningServers = new Set();

// tempDir creates a directory that is removed when the test or suite t ends. Some systems keep
// temporary directories in memory; set ROOKERY_E2E_DIR to use a real disk, such as the checkout's.
export function tempDir(t) {
  const dir = mkdtempSync(path.join(process.env.ROOKERY_E2E_DIR ?? tmpdir(), "rookery-e2e-"));
  t.after(async () => {
    // Hooks run in the order of their registration, so a server may still be writing into dir.
    for (const server of runningServers) {
      if (server.child.spawnargs.some((arg) => arg.includes(dir))) await server.kill();
    }
    rmSync(dir, { recursive: true, force: true });
  });
  return dir;
}

export class Server {
  // start runs the binary with the test drivers' arguments followed by args, and waits up to
  // startMs until it prints its URL. The server is killed when the test t ends, and it exits by
  // itself when the process with the ID parent does. If the server offers the setup page, its URL is
  // the link to that page.
  //
  // If traffic is being recorded, the server announces the URL of a recording proxy as its own, so
  // that clients connect through the proxy (see recorder.mjs). A server whose args set a ServerUrl
  // is not recorded.
  static async start(t, args = ["--RunInMemory=true"], { parent = process.pid, startMs = START_TIMEOUT_MS } = {}) {
    const settings = path.join(tempDir(t), "settings.json");
    writeFileSync(settings, "{}");
    const isRecorded = TRAFFIC_DIR && !args.some((arg) => /ServerUrl/i.test(arg));
    const port = isRecorded ? await freePort() : 0;
    const child = spawn(BINARY, [
      "--config-path", settings,
      `--ServerUrl=http://127.0.0.1:${port}`,
      ...(isRecorded ? [`--PublicServerUrl=${await record(t, port)}`] : []),
      "--License.Eula.Accepted=true",
      "--Setup.Mode=None",
      "--Logs.Mode=None",
      "--Features.Availability=Experimental",
      `--Testing.ParentProcessId=${parent}`,
      ...args,
    ], { stdio: ["pipe", "pipe", "pipe"] });
    const server = new Server(child);
    runningServers.add(server);
    child.once("exit", () => runningServers.delete(server));
    t.after(() => server.kill());
    server.url = await server.#waitForUrl(startMs);
    return server;
  }

  constructor(child) {
    this.child = child;
    this.output = ""; // standard output and standard error so far
    this.exited = once(child, "exit").then(([code, signal]) => ({ code, signal }));
    for (const stream of [child.stdout, child.stderr]) {
      stream.setEncoding("utf8");
      stream.on("data", (text) => { this.output += text; });
    }
  }

  async #waitForUrl(startMs) {
    const found = new Promise((resolve) => {
      this.child.stdout.on("data", () => {
        const match = /^(?:Server|Setup) available on: (\S+)$/m.exec(this.output);
        if (match) resolve(match[1]);
      });
    });
    const exitedEarly = this.exited.then(({ code }) => { throw new Error(`the server exited with ${code}:\n${this.output}`); });
    return within(startMs, "the server's address", Promise.race([found, exitedEarly]));
  }

  // shutdown stops the server as the test drivers do: it writes the shutdown command to standard
  // input, without a newline.
  shutdown() {
    this.child.stdin.write("shutdown no-confirmation");
    return this.exit();
  }

  terminate() {
    this.child.kill("SIGTERM");
    return this.exit();
  }

  async kill() {
    if (this.child.exitCode === null && this.child.signalCode === null) this.child.kill("SIGKILL");
    return this.exited;
  }

  // exit does not stop the server. It waits until the server has exited, and returns { code, signal
  // }.
  exit() {
    return within(STOP_TIMEOUT_MS, "the server to exit", this.exited);
  }
}

// within returns the result of promise, or fails if that takes longer than ms. The argument what
// names the awaited event in the error message.
export function within(ms, what, promise) {
  let timer;
  const timeout = new Promise((_, reject) => { timer = setTimeout(() => reject(new Error(`waited ${ms} ms for ${what}`)), ms); });
  return Promise.race([promise, timeout]).finally(() => clearTimeout(timer));
}
