import { mount } from "svelte";

import Gate from "./Gate.svelte";
import "./app.css";

mount(Gate, { target: document.getElementById("app")! });
