// The hash router. The part of the URL after "#" holds the entire state of a view, so that a link
// reproduces the view.
//
// "#/databases" is a server-level view. "#/db/Shop/documents?collection=Orders" is a view of a
// database, with its state.

export interface Place {
  database: string; // empty in server-level views
  view: string; // for example "documents"
  query: Record<string, string>;
}

function read(hash = location.hash): Place {
  const [path = "", search = ""] = hash.replace(/^#\/?/, "").split(/\?(.*)/s);
  const parts = path.split("/").map(decodeURIComponent);
  const query = Object.fromEntries(new URLSearchParams(search));
  if (parts[0] === "db" && parts[1]) return { database: parts[1], view: parts.slice(2).join("/") || "documents", query };
  return { database: "", view: parts.join("/") || "databases", query };
}

// currentRoute is the reactive current location. Views read it, and change it through navigate and
// setQuery.
export const place: Place = $state(read());

let unsaved: (() => boolean) | undefined;
let known = location.hash;

// blockedNavigation.to is the destination of a navigation that was blocked by unsaved changes.
// While it is set, App asks the user to confirm.
export const departure = $state({ to: "" });

addEventListener("hashchange", () => {
  if (location.hash === known) return;
  clearTimeout(writing);
  if (unsaved?.()) {
    departure.to = location.hash;
    history.replaceState(null, "", known || "#");
    return;
  }
  known = location.hash;
  unsaved = undefined;
  Object.assign(place, read());
});

// guardUnsaved makes the user confirm before leaving the view while dirty() is true. It applies
// until the view is left or guardUnsaved(undefined) is called.
export function guard(dirty: (() => boolean) | undefined) {
  unsaved = dirty;
}

export const hasUnsaved = () => unsaved?.() ?? false;

addEventListener("beforeunload", (event) => {
  if (unsaved?.()) event.preventDefault();
});

// link returns the URL hash of a view. link("documents", { collection: "Orders" }) points into the
// current database, and a third argument selects another database. An empty database, as in
// link("databases", {}, ""), selects a server-level view.
export function link(
  view: string,
  query: Record<string, string | number | boolean | null | undefined> = {},
  database = place.database,
): string {
  const search = new URLSearchParams();
  for (const [name, value] of Object.entries(query)) {
    if (value !== null && value !== undefined && value !== "" && value !== false) search.set(name, String(value));
  }
  const text = search.toString();
  return `#/${database ? `db/${encodeURIComponent(database)}/` : ""}${view}${text && "?" + text}`;
}

// navigate goes to a URL hash returned by link.
export function go(to: string) {
  location.hash = to;
}

// setQuery changes query parameters of the current view without adding a browser history entry. A
// value of null or "" removes the parameter.
export function setQuery(change: Record<string, string | number | boolean | null | undefined>) {
  const query: Record<string, string | number | boolean | null | undefined> = { ...place.query, ...change };
  const to = link(place.view, query);
  place.query = read(to).query;
  write(to);
}

// minimum time between URL updates; browsers reject more than twenty per second
const WRITE_MS = 100;
let writing: ReturnType<typeof setTimeout> | undefined;
let written = 0;

function write(to: string) {
  clearTimeout(writing);
  const wait = written + WRITE_MS - Date.now();
  if (wait > 0) {
    writing = setTimeout(write, wait, to);
    return;
  }
  written = Date.now();
  history.replaceState(null, "", to);
  known = location.hash;
}
