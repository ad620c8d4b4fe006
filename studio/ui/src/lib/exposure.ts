// Detects whether a node can be reached from the network without authentication.

import type { Caller } from "./session.svelte";

// isLoopback reports whether the host of url is localhost or a subdomain of it, an address in
// 127.0.0.0/8, ::1, or 127.0.0.0/8 mapped to IPv6 in decimal or hexadecimal (7f) notation.
const isLoopback = (url: string) =>
  /^https?:\/\/(([^/:]+\.)?localhost\.?|127(\.\d+){3}|\[::1\]|\[::ffff:(127\.|7f..:)[^\]]+\])(:\d+)?(\/|$)/i.test(url);

// exposureWarning returns the warning to show to the user. It returns "" if an unsecured node is
// reachable only from its own machine, or if all access requires credentials. A node is secured if
// it has TLS and authentication, but it can have unsecured listeners as well. origin is the address
// at which the browser has reached the node.
export function exposureWarning(me: Caller, origin = location.origin): string {
  const unsecuredUrls = me.UnsecuredUrls ?? [];
  if (me.Secured && unsecuredUrls.length > 0)
    return `This node is secured, but also listens on ${unsecuredUrls.join(" and ")} without authentication. Anyone who reaches that address has full access.`;
  if (me.Via !== "unsecured") return "";
  const publicUrl = [origin, ...unsecuredUrls].find((url) => !isLoopback(url));
  return publicUrl ? `This node has no authentication. Anyone who reaches ${publicUrl} can read and delete all data.` : "";
}
