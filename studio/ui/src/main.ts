import { mount } from "svelte";

import AuthGate from "./AuthGate.svelte";
import "./app.css";

mount(AuthGate, { target: document.getElementById("app")! });
