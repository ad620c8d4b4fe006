// A recording proxy between clients and a server. It writes one line of JSON for each request and
// its response, with the fields of RoundTrip in internal/server/api/apitest/contract.go, which
// reads the records.
//
// Bytes are forwarded unchanged as they arrive, in both directions, so that the proxy is
// transparent: a server may respond to a bulk insert while the client is still sending. The records
// are parsed from a copy. The proxy runs in a worker thread, because clients may block the main
// thread for seconds.

import { appendFileSync, mkdirSync } from "node:fs";
import net from "node:net";
import path from "node:path";
import { isMainThread, parentPort, Worker } from "node:worker_threads";
import zlib from "node:zlib";

// TRAFFIC_DIR is the directory for the records. If it is not set, nothing is recorded.
export const TRAFFIC_DIR = process.env.ROOKERY_TRAFFIC;

const BODY_BYTES_MAX = 1 << 20; // a longer body is omitted, and marked as truncated
const FILE_BYTES_MAX = 16 << 20; // per process; later traffic is forwarded but not recorded
const DECODERS = { identity: (body) => body, gzip: zlib.gunzipSync, deflate: zlib.inflateSync, zstd: zlib.zstdDecompressSync };

// freePort returns an unused TCP port. It is below the range of ephemeral ports, so that the system
// does not give it to another socket before the caller has bound it. Ports up to 10080 are avoided,
// because fetch refuses some of them.
export async function freePort() {
  for (;;) {
    const port = 11000 + Math.floor(Math.random() * 20000);
    const server = net.createServer();
    try {
      await new Promise((resolve, reject) => server.once("error", reject).listen(port, "127.0.0.1", resolve));
      await new Promise((resolve) => server.close(resolve));
      return port;
    } catch (err) {
      if (err.code !== "EADDRINUSE") throw err;
    }
  }
}

// thread is the worker thread that runs all proxies of this process. The main thread sends it {
// open: port } or { close: port }, where port is the server's port. The worker responds to open
// with { port, proxyPort }.
let thread;

// record starts a proxy for the server on port, and returns the proxy's URL. The proxy stops when
// the test t ends.
export async function record(t, port) {
  if (!thread) {
    thread = new Worker(new URL(import.meta.url));
    thread.unref();
  }
  const listening = new Promise((resolve) => {
    thread.on("message", function onMessage(message) {
      if (message.port !== port) return;
      thread.off("message", onMessage);
      resolve(message.proxyPort);
    });
  });
  thread.postMessage({ open: port });
  const proxyPort = await listening;
  t.after(() => thread.postMessage({ close: port }));
  return `http://127.0.0.1:${proxyPort}`;
}

// serve runs in the worker thread. It starts and stops proxies as the main thread requests.
function serve() {
  mkdirSync(TRAFFIC_DIR, { recursive: true });
  const file = path.join(TRAFFIC_DIR, `${process.pid}.ndjson`);
  let bytesLeft = FILE_BYTES_MAX;
  const writeRecord = (roundTrip) => {
    const line = JSON.stringify(roundTrip) + "\n";
    bytesLeft -= line.length;
    if (bytesLeft > 0) appendFileSync(file, line);
  };
  const stopByPort = new Map();
  parentPort.on("message", ({ open, close }) => {
    stopByPort.get(close)?.();
    if (open) stopByPort.set(open, listen(open, writeRecord));
  });
}

// listen forwards connections to the server on port, and returns a function that stops the proxy.
function listen(port, writeRecord) {
  const sockets = new Set();
  const proxy = net.createServer({ allowHalfOpen: true, noDelay: true }, (client) => {
    const server = net.connect({ port, host: "127.0.0.1", allowHalfOpen: true, noDelay: true });
    const recorder = new ConnectionRecorder(writeRecord);
    for (const [from, to, parser] of [[client, server, recorder.requests], [server, client, recorder.responses]]) {
      sockets.add(from);
      from.on("data", (bytes) => parser.write(bytes));
      from.pipe(to);
      from.on("error", () => to.destroy());
      // An orderly close is forwarded as such, so that the other side still gets the buffered
      // bytes.
      from.on("close", () => { parser.end(); sockets.delete(from); if (from.readableEnded) to.end(); else to.destroy(); });
    }
  });
  proxy.listen(0, "127.0.0.1", () => parentPort.postMessage({ port, proxyPort: proxy.address().port }));
  return () => {
    proxy.close();
    for (const socket of sockets) socket.destroy();
  };
}

// ConnectionRecorder pairs the requests on one connection with their responses, which arrive in the
// same order.
class ConnectionRecorder {
  constructor(writeRecord) {
    this.pending = []; // requests without a response
    this.requests = new MessageParser((message) => { this.pending.push(message); });
    this.responses = new MessageParser((message) => { message.request = this.pending[0]; }, (message) => {
      // Status 101 turns the connection into a WebSocket. Parsing stops, because the API
      // description does not cover WebSocket messages.
      if (message.status === 101) this.requests.upgraded = this.responses.upgraded = true;
      if (message.status < 200) return; // an informational response is not recorded
      const request = this.pending.shift();
      if (!request) return; // the server rejected a request that it could not parse
      const [method, target] = request.startLine;
      writeRecord({
        Method: method, Target: target, Type: request.headers["content-type"] ?? "", Body: request.text(), BodyCut: request.truncated,
        Status: message.status, AnswerType: message.headers["content-type"] ?? "", Answer: message.text(), Cut: message.truncated,
      });
    });
  }
}

// MessageParser parses the HTTP/1.1 messages (RFC 9112) in one direction of a connection. It calls
// onStart after the header of each message, and onEnd after its body.
class MessageParser {
  constructor(onStart, onEnd = () => {}) {
    Object.assign(this, { onStart, onEnd, buffer: Buffer.alloc(0), message: null, upgraded: false });
  }

  write(bytes) {
    this.buffer = this.buffer.length ? Buffer.concat([this.buffer, bytes]) : bytes;
    while (!this.upgraded && this.#step());
    if (this.upgraded) this.buffer = Buffer.alloc(0);
  }

  // end signals the end of the stream, which completes a response that has no length.
  end() {
    if (this.message?.remaining === Infinity) this.#finish();
  }

  // #step parses the next piece of input, and reports whether enough data was available.
  #step() {
    const { message } = this;
    if (!message) return this.#readHeader();
    if (message.remaining > 0) {
      const part = this.buffer.subarray(0, message.remaining);
      message.appendBody(part);
      message.remaining -= part.length;
      this.buffer = this.buffer.subarray(part.length);
      if (message.remaining === 0 && !message.chunked) this.#finish();
      return part.length > 0;
    }
    const line = this.#readUntil("\r\n"); // a chunk size, the end of a chunk, or a trailer
    if (line === null) return false;
    if (message.lastChunk && line === "") this.#finish();
    else if (!message.lastChunk && line !== "") {
      message.remaining = parseInt(line, 16);
      message.lastChunk = message.remaining === 0;
    }
    return true;
  }

  #readHeader() {
    const head = this.#readUntil("\r\n\r\n");
    if (head === null) return false;
    const [startLine, ...lines] = head.split("\r\n");
    const message = this.message = new Message(startLine.split(" "), lines);
    this.onStart(message);
    const { headers, status } = message;
    const bodiless = status < 200 || status === 204 || status === 304 || message.request?.startLine[0] === "HEAD";
    message.chunked = !bodiless && /chunked/i.test(headers["transfer-encoding"] ?? "");
    // Without Content-Length, a response lasts until the connection closes, and a request, which
    // has no status, has no body.
    if (!message.chunked && !bodiless) message.remaining = Number(headers["content-length"] ?? (status ? Infinity : 0));
    if (!message.chunked && message.remaining === 0) this.#finish();
    return true;
  }

  #readUntil(delimiter) {
    const end = this.buffer.indexOf(delimiter);
    if (end < 0) return null;
    const text = this.buffer.toString("latin1", 0, end);
    this.buffer = this.buffer.subarray(end + delimiter.length);
    return text;
  }

  #finish() {
    const { message } = this;
    message.complete = true;
    this.message = null;
    this.onEnd(message);
  }
}

// Message is a request or a response, with its body if the body fits in BODY_BYTES_MAX.
//
// startLine holds the words of the first line, and status is undefined in a request. remaining is
// the number of unread bytes of the body or, if the body is chunked, of the current chunk; it is
// Infinity if the body ends with the connection. lastChunk is set once the empty chunk that ends a
// chunked body has been read. bytes counts the body so far, and parts holds it. A response also
// gets the property request, which is the request that it responds to.
class Message {
  constructor(startLine, lines) {
    Object.assign(this, { startLine, headers: {}, remaining: 0, lastChunk: false, complete: false, truncated: false, bytes: 0, parts: [] });
    this.status = startLine[0].startsWith("HTTP/") ? Number(startLine[1]) : undefined;
    for (const line of lines) {
      const colon = line.indexOf(":");
      this.headers[line.slice(0, colon).toLowerCase()] = line.slice(colon + 1).trim();
    }
  }

  appendBody(part) {
    this.bytes += part.length;
    if (this.bytes > BODY_BYTES_MAX) {
      this.truncated = true;
      this.parts = [];
    } else this.parts.push(Buffer.from(part));
  }

  // text returns the decoded body. If the body is incomplete or cannot be decompressed, it marks
  // the message as truncated and returns "".
  text() {
    this.truncated ||= !this.complete;
    if (this.truncated) return "";
    const body = Buffer.concat(this.parts);
    try {
      return DECODERS[this.headers["content-encoding"] ?? "identity"](body).toString("utf8");
    } catch {
      this.truncated = true;
      return "";
    }
  }
}

// record loads this same file as the worker thread.
if (!isMainThread && parentPort) serve();
