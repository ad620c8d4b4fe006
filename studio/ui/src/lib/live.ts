// Live feeds from the server: WebSockets that deliver JSON messages and reconnect until they are
// closed.

import { apiUrl, type QueryParams } from "./api";
import { refreshIdentity, isAuthenticated, waitForSignIn } from "./session.svelte";

const RECONNECT_DELAYS_MS = [250, 500, 1000, 2000, 5000]; // the last delay repeats

export interface Feed {
  send(message: unknown): void; // dropped while disconnected, so send setup messages from onOpen
  close(): void;
}

export interface Listener<T> {
  // onMessage is called for each message, or for each element if the message is an array. text is
  // always the raw JSON of the whole message.
  onMessage(value: T, text: string): void;
  onOpen?(feed: Feed): void; // called on every connect, to send the initial messages
  onClose?(): void; // called on every disconnect; the feed reconnects automatically
}

// openFeed connects to the feed at path, with optional query parameters, and keeps it connected
// until close is called.
export function openFeed<T = any>(path: string, listener: Listener<T>, query?: QueryParams): Feed {
  const url = apiUrl(path, query);
  url.protocol = url.protocol === "https:" ? "wss:" : "ws:";
  let socket: WebSocket | undefined;
  let timer: ReturnType<typeof setTimeout> | undefined;
  let attempts = 0;
  let isClosed = false;

  const feed: Feed = {
    send(message) {
      if (socket?.readyState === WebSocket.OPEN) socket.send(JSON.stringify(message));
    },
    close() {
      isClosed = true;
      clearTimeout(timer);
      socket?.close();
    },
  };

  function connect() {
    socket = new WebSocket(url);
    socket.onopen = () => {
      attempts = 0;
      listener.onOpen?.(feed);
    };
    socket.onmessage = (event) => {
      if (typeof event.data !== "string" || event.data.trim() === "") return; // a heartbeat
      const value = JSON.parse(event.data);
      for (const item of Array.isArray(value) ? value : [value]) listener.onMessage(item, event.data);
    };
    socket.onclose = () => {
      if (isClosed) return;
      listener.onClose?.();
      timer = setTimeout(reconnect, RECONNECT_DELAYS_MS[Math.min(attempts++, RECONNECT_DELAYS_MS.length - 1)]);
    };
  }

  // A WebSocket does not report why it was rejected, and retrying is pointless once the session has
  // ended. So check the session first, and wait for a sign-in if necessary.
  async function reconnect() {
    if (isAuthenticated()) await refreshIdentity().then(waitForSignIn);
    if (!isClosed) connect();
  }

  connect();
  return feed;
}
