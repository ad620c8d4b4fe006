// Feeds of the server over WebSockets: JSON messages for as long as someone listens, through broken connections.

import { address, type Query } from "./api";
import { identify, isAuthenticated, signedIn } from "./session.svelte";

const PAUSE_MS = [250, 500, 1000, 2000, 5000]; // before each new try; the last one repeats

export interface Feed {
  send(message: unknown): void; // lost while there is no connection: say it in opened
  close(): void;
}

export interface Listener<T> {
  message(value: T, text: string): void; // text has it as the server wrote it
  opened?(feed: Feed): void; // at each connection, for what the server wants to hear first
  closed?(): void; // at each loss; another try follows by itself
}

// listen opens the feed at path, with or without query, and keeps it open until close.
export function listen<T = any>(path: string, listener: Listener<T>, query?: Query): Feed {
  const url = address(path, query);
  url.protocol = url.protocol === "https:" ? "wss:" : "ws:";
  let socket: WebSocket | undefined;
  let timer: ReturnType<typeof setTimeout> | undefined;
  let tries = 0;
  let over = false;

  const feed: Feed = {
    send(message) {
      if (socket?.readyState === WebSocket.OPEN) socket.send(JSON.stringify(message));
    },
    close() {
      over = true;
      clearTimeout(timer);
      socket?.close();
    },
  };

  function connect() {
    socket = new WebSocket(url);
    socket.onopen = () => {
      tries = 0;
      listener.opened?.(feed);
    };
    socket.onmessage = (event) => {
      if (typeof event.data !== "string" || event.data.trim() === "") return; // a sign of life
      const value = JSON.parse(event.data);
      for (const one of Array.isArray(value) ? value : [value]) listener.message(one, event.data);
    };
    socket.onclose = () => {
      if (over) return;
      listener.closed?.();
      timer = setTimeout(reconnect, PAUSE_MS[Math.min(tries++, PAUSE_MS.length - 1)]);
    };
  }

  // A socket doesn't say why it was refused, and trying again doesn't help when the session has ended.
  async function reconnect() {
    if (isAuthenticated()) await identify().then(signedIn);
    if (!over) connect();
  }

  connect();
  return feed;
}
