<!--
  Renders the Studio once the server has identified the user, and covers it with the sign-in page
  whenever the server rejects the browser.
-->
<script lang="ts">
  import App from "./App.svelte";
  import Problem from "./components/Problem.svelte";
  import { place } from "./lib/router.svelte";
  import { identify, session } from "./lib/session.svelte";
  import { theme } from "./lib/settings.svelte";
  import SignIn from "./SignIn.svelte";
  import { find } from "./views";

  const RETRY_MS = 3000;

  // Preload the view that the URL names while the user is being identified.
  void find(place.view, place.database)
    ?.load()
    .catch(() => {}); // App retries, and reports the error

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
