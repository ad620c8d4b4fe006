// Replaces the content of the page whenever the board sends a new version.
//
// The board serves this file without compiling it, so all types must be inferred.

function connect() {
  const events = new EventSource("events" + location.search);
  events.onmessage = (event) => {
    const main = document.querySelector("main");
    if (main) main.innerHTML = String(event.data); // The server's template has escaped all text.
    document.body.className = "connected";
  };
  // EventSource gives up after an HTTP error, but a wall display must keep trying.
  events.onerror = () => {
    events.close();
    document.body.className = "disconnected";
    setTimeout(connect, 3000);
  };
}

connect();
