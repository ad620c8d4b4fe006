// Stands between clients and a server and keeps what they say to each other: a line of JSON for each request with its answer, in the members of
// RoundTrip in internal/server/api/apitest/contract.go, which reads them.
//
// The bytes go through as they come, in both directions, so that neither side can tell that somebody listens: a server may answer a bulk insert while the client still sends. What is kept is read
// from a copy. All that happens in a thread of its own, as clients may be busy for seconds.

import { appendFileSync, mkdirSync } from "node:fs";
import net from "node:net";
import path from "node:path";
import { isMainThread, parentPort, Worker } from "node:worker_threads";
import zlib from "node:zlib";

// TRAFFIC is the folder for the records; without it nothing is recorded.
export const TRAFFIC = process.env.ROOKERY_TRAFFIC;

const KEEP_BYTES = 1 << 20; // of a body; what is longer is marked as cut
const FILE_BYTES = 16 << 20; // of all records of a process: what comes later goes through without one
const UNPACK = { identity: (body) => body, gzip: zlib.gunzipSync, deflate: zlib.inflateSync, zstd: zlib.zstdDecompressSync };

// freePort is a port that nobody listens on.
export async function freePort() {
  const server = net.createServer();
  await new Promise((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address();
  await new Promise((resolve) => server.close(resolve));
  return port;
}

let thread;

// record listens in front of the server on port until the test t ends, and returns the URL for clients.
export async function record(t, port) {
  if (!thread) {
    thread = new Worker(new URL(import.meta.url));
    thread.unref();
  }
  const answer = new Promise((resolve) => {
    thread.on("message", function take(message) {
      if (message.port !== port) return;
      thread.off("message", take);
      resolve(message.front);
    });
  });
  thread.postMessage({ open: port });
  const front = await answer;
  t.after(() => thread.postMessage({ close: port }));
  return `http://127.0.0.1:${front}`;
}

// serve is the thread: it listens before the servers on the ports that it is told.
function serve() {
  mkdirSync(TRAFFIC, { recursive: true });
  const file = path.join(TRAFFIC, `${process.pid}.ndjson`);
  let left = FILE_BYTES;
  const keep = (exchange) => {
    const line = JSON.stringify(exchange) + "\n";
    left -= line.length;
    if (left > 0) appendFileSync(file, line);
  };
  const fronts = new Map();
  parentPort.on("message", ({ open, close }) => {
    fronts.get(close)?.();
    if (open) fronts.set(open, listen(open, keep));
  });
}

// listen passes connections on to the server on port, and returns what ends that.
function listen(port, keep) {
  const open = new Set();
  const front = net.createServer({ allowHalfOpen: true, noDelay: true }, (client) => {
    const server = net.connect({ port, host: "127.0.0.1", allowHalfOpen: true, noDelay: true });
    const talk = new Conversation(keep);
    for (const [from, to, hears] of [[client, server, talk.asked], [server, client, talk.answered]]) {
      open.add(from);
      from.on("data", (bytes) => hears.take(bytes));
      from.pipe(to);
      from.on("error", () => to.destroy());
      from.on("close", () => { hears.end(); open.delete(from); if (from.readableEnded) to.end(); else to.destroy(); });
    }
  });
  front.listen(0, "127.0.0.1", () => parentPort.postMessage({ port, front: front.address().port }));
  return () => {
    front.close();
    for (const socket of open) socket.destroy();
  };
}

// Conversation is what is said on one connection: requests, and their answers in the same order.
class Conversation {
  constructor(keep) {
    this.waiting = []; // requests without an answer
    this.asked = new Messages((message) => { this.waiting.push(message); });
    this.answered = new Messages((message) => { message.of = this.waiting[0]; }, (message) => {
      if (message.status === 101) this.asked.deaf = this.answered.deaf = true; // a WebSocket, which no document tells of
      if (message.status < 200) return;
      const request = this.waiting.shift();
      if (!request) return; // the server gave up on what it could not read
      const [method, target] = request.start;
      keep({
        Method: method, Target: target, Type: request.headers["content-type"] ?? "", Body: request.text(), BodyCut: request.cut,
        Status: message.status, AnswerType: message.headers["content-type"] ?? "", Answer: message.text(), Cut: message.cut,
      });
    });
  }
}

// Messages reads the messages of HTTP/1.1 (RFC 9112) that come in one direction, and tells of the beginning and the end of each.
class Messages {
  constructor(begins, ends = () => {}) {
    Object.assign(this, { begins, ends, rest: Buffer.alloc(0), message: null, deaf: false });
  }

  take(bytes) {
    this.rest = this.rest.length ? Buffer.concat([this.rest, bytes]) : bytes;
    while (!this.deaf && this.#step());
    if (this.deaf) this.rest = Buffer.alloc(0);
  }

  // end tells that no more comes, which ends an answer without a length.
  end() {
    if (this.message?.left === Infinity) this.#finish();
  }

  // #step reads what is next, and says whether there was enough of it.
  #step() {
    const { message } = this;
    if (!message) return this.#head();
    if (message.left > 0) {
      const part = this.rest.subarray(0, message.left);
      message.keep(part);
      message.left -= part.length;
      this.rest = this.rest.subarray(part.length);
      if (message.left === 0 && !message.chunked) this.#finish();
      return part.length > 0;
    }
    const line = this.#until("\r\n"); // of a chunk: its length, the end of its bytes, or a trailer
    if (line === null) return false;
    if (message.last && line === "") this.#finish();
    else if (!message.last && line !== "") {
      message.left = parseInt(line, 16);
      message.last = message.left === 0;
    }
    return true;
  }

  #head() {
    const head = this.#until("\r\n\r\n");
    if (head === null) return false;
    const [start, ...lines] = head.split("\r\n");
    const message = this.message = new Message(start.split(" "), lines);
    this.begins(message);
    const { headers, status } = message;
    const bodiless = status < 200 || status === 204 || status === 304 || message.of?.start[0] === "HEAD";
    message.chunked = !bodiless && /chunked/i.test(headers["transfer-encoding"] ?? "");
    if (!message.chunked && !bodiless) message.left = Number(headers["content-length"] ?? (status ? Infinity : 0));
    if (!message.chunked && message.left === 0) this.#finish();
    return true;
  }

  #until(mark) {
    const end = this.rest.indexOf(mark);
    if (end < 0) return null;
    const text = this.rest.toString("latin1", 0, end);
    this.rest = this.rest.subarray(end + mark.length);
    return text;
  }

  #finish() {
    const { message } = this;
    message.whole = true;
    this.message = null;
    this.ends(message);
  }
}

// Message is a request or an answer, with the beginning of its body.
class Message {
  constructor(start, lines) {
    Object.assign(this, { start, headers: {}, left: 0, last: false, whole: false, cut: false, bytes: 0, parts: [] });
    this.status = start[0].startsWith("HTTP/") ? Number(start[1]) : undefined;
    for (const line of lines) {
      const colon = line.indexOf(":");
      this.headers[line.slice(0, colon).toLowerCase()] = line.slice(colon + 1).trim();
    }
  }

  keep(part) {
    this.bytes += part.length;
    if (this.bytes > KEEP_BYTES) {
      this.cut = true;
      this.parts = [];
    } else this.parts.push(Buffer.from(part));
  }

  // text is the body, or nothing when not all of it was kept, or it does not unpack.
  text() {
    this.cut ||= !this.whole;
    if (this.cut) return "";
    const body = Buffer.concat(this.parts);
    try {
      return UNPACK[this.headers["content-encoding"] ?? "identity"](body).toString("utf8");
    } catch {
      this.cut = true;
      return "";
    }
  }
}

if (!isMainThread && parentPort) serve();
