// The hash router. The part of the URL after "#" holds the entire state of a view, so that a link
// reproduces the view.
//
// "#/databases" is a server-level view. "#/db/Shop/documents?collection=Orders" is a view of a
// database, with its state.

export interface Route {
  database: string; // empty in server-level views
  view: string; // for example "documents"
  query: Record<string, string>;
}

// parseRoute parses a URL hash. Without a view, it selects "documents" in a database, and otherwise
// "databases".
function parseRoute(hash = location.hash): Route {
  const [path = "", search = ""] = hash.replace(/^#\/?/, "").split(/\?(.*)/s);
  const parts = path.split("/").map(decodeURIComponent);
  const query = Object.fromEntries(new URLSearchParams(search));
  if (parts[0] === "db" && parts[1]) return { database: parts[1], view: parts.slice(2).join("/") || "documents", query };
  return { database: "", view: parts.join("/") || "databases", query };
}

// currentRoute is the reactive current location. Views read it, and change it through navigate and
// setQuery.
export const currentRoute: Route = $state(parseRoute());

let isDirty: (() => boolean) | undefined; // the function passed to guardUnsaved
let currentHash = location.hash; // the hash of the open view, to restore if a navigation is blocked

// blockedNavigation.to is the destination of a navigation that was blocked by unsaved changes.
// While it is set, App asks the user to confirm.
export const blockedNavigation = $state({ to: "" });

// The browser reports a navigation only after it has changed the URL. To block the navigation, the
// listener puts the previous hash back.
addEventListener("hashchange", () => {
  if (location.hash === currentHash) return;
  clearTimeout(throttleTimer); // a delayed replaceUrl would overwrite the new hash
  if (isDirty?.()) {
    blockedNavigation.to = location.hash;
    history.replaceState(null, "", currentHash || "#");
    return;
  }
  currentHash = location.hash;
  isDirty = undefined;
  Object.assign(currentRoute, parseRoute());
});

// guardUnsaved makes the user confirm before leaving the view while dirty() is true. It applies
// until the view is left or guardUnsaved(undefined) is called.
export function guardUnsaved(dirty: (() => boolean) | undefined) {
  isDirty = dirty;
}

export const hasUnsaved = () => isDirty?.() ?? false;

addEventListener("beforeunload", (event) => {
  if (isDirty?.()) event.preventDefault();
});

// link returns the URL hash of a view. link("documents", { collection: "Orders" }) points into the
// current database, and a third argument selects another database. An empty database, as in
// link("databases", {}, ""), selects a server-level view.
export function link(
  view: string,
  query: Record<string, string | number | boolean | null | undefined> = {},
  database = currentRoute.database,
): string {
  const search = new URLSearchParams();
  for (const [name, value] of Object.entries(query)) {
    if (value !== null && value !== undefined && value !== "" && value !== false) search.set(name, String(value));
  }
  const text = search.toString();
  return `#/${database ? `db/${encodeURIComponent(database)}/` : ""}${view}${text && "?" + text}`;
}

// navigate goes to a URL hash returned by link.
export function navigate(to: string) {
  location.hash = to;
}

// setQuery changes query parameters of the current view without adding a browser history entry. A
// value of null, undefined, false or "" removes the parameter.
export function setQuery(changes: Record<string, string | number | boolean | null | undefined>) {
  const query: Record<string, string | number | boolean | null | undefined> = { ...currentRoute.query, ...changes };
  const to = link(currentRoute.view, query);
  currentRoute.query = parseRoute(to).query;
  replaceUrl(to);
}

// The minimum time between URL updates. Browsers reject more than twenty updates per second.
const URL_THROTTLE_MS = 100;
let throttleTimer: ReturnType<typeof setTimeout> | undefined;
let lastWriteAt = 0;

// replaceUrl replaces the URL hash without a navigation. If the last update was too recent, it
// delays this one, and a later call supersedes it.
function replaceUrl(to: string) {
  clearTimeout(throttleTimer);
  // The browser changes the hash before it reports a navigation. Replacing the hash in between
  // would cancel that navigation.
  if (location.hash !== currentHash) return;
  const wait = lastWriteAt + URL_THROTTLE_MS - Date.now();
  if (wait > 0) {
    throttleTimer = setTimeout(replaceUrl, wait, to);
    return;
  }
  lastWriteAt = Date.now();
  history.replaceState(null, "", to);
  currentHash = location.hash;
}
