<!-- Shows the Studio once the server has said who the user is, and the sign-in page over it whenever the server doesn't know them. -->
<script lang="ts">
  import App from "./App.svelte";
  import Problem from "./components/Problem.svelte";
  import { place } from "./lib/router.svelte";
  import { identify, session } from "./lib/session.svelte";
  import { theme } from "./lib/settings.svelte";
  import SignIn from "./SignIn.svelte";
  import { find } from "./views";

  const RETRY_MS = 3000;

  // What the address asks for comes meanwhile.
  void find(place.view, place.database)
    ?.load()
    .catch(() => {}); // App tries it again, and tells

  async function begin() {
    await identify();
    if (session.failure) setTimeout(begin, RETRY_MS);
  }
  void begin();

  $effect(() => {
    document.documentElement.dataset.theme = theme.now;
  });
</script>

{#if session.me}
  <App />
{:else if session.failure && session.refusal === null}
  <main><Problem error="{session.failure} Reconnecting…" /></main>
{/if}
{#if session.refusal !== null}<SignIn />{/if}
