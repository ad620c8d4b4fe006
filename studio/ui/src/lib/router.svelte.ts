// Where the user is: the part of the address behind "#". It holds the whole state of a view, so that a link to it shows the same again.
//
//   #/databases                             a view of the server
//   #/db/Shop/documents?collection=Orders   a view of a database, with its state

export interface Place {
  database: string; // empty in views of the server
  view: string; // "documents"
  query: Record<string, string>;
}

function read(hash = location.hash): Place {
  const [path = "", search = ""] = hash.replace(/^#\/?/, "").split(/\?(.*)/s);
  const parts = path.split("/").map(decodeURIComponent);
  const query = Object.fromEntries(new URLSearchParams(search));
  if (parts[0] === "db" && parts[1]) return { database: parts[1], view: parts.slice(2).join("/") || "documents", query };
  return { database: "", view: parts.join("/") || "databases", query };
}

// place is where the user is now. Views read it, and change it by go and setQuery.
export const place: Place = $state(read());

let unsaved: (() => boolean) | undefined;
let known = location.hash;

// departure.to is where the user wanted to go when a view with unsaved work held them; App asks then.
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

// guard makes the user confirm before they leave the view while dirty() is true. It holds until the view is left, or guard(undefined).
export function guard(dirty: (() => boolean) | undefined) {
  unsaved = dirty;
}

export const hasUnsaved = () => unsaved?.() ?? false;

addEventListener("beforeunload", (event) => {
  if (unsaved?.()) event.preventDefault();
});

// link returns the address of a view: link("documents", { collection: "Orders" }) of the database the user is in, or of another one; link("databases", {}, "") of the server.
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

// go moves to an address made by link.
export function go(to: string) {
  location.hash = to;
}

// setQuery changes members of the view's state without a step in the browser's history; null and "" remove one.
export function setQuery(change: Record<string, string | number | boolean | null | undefined>) {
  const query: Record<string, string | number | boolean | null | undefined> = { ...place.query, ...change };
  const to = link(place.view, query);
  place.query = read(to).query;
  write(to);
}

const WRITE_MS = 100; // between two changes of the address: browsers refuse more than twenty a second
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
