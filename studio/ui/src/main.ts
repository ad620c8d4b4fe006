import { mount } from "svelte";

import AuthGate from "./AuthGate.svelte";
import { currentRoute } from "./lib/router.svelte";
import { completeSignIn } from "./lib/sso";
import "./app.css";

const target = document.getElementById("app")!;

// The setup page is served before the node exists, so it has neither a user nor a menu.
if (currentRoute.view === "setup") void import("./setup/Setup.svelte").then((page) => mount(page.default, { target }));
else void completeSignIn().then(() => mount(AuthGate, { target }));
