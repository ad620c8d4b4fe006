<!-- The page that "rookery serve --setup" offers on a new server. -->
<script lang="ts">
  import { ApiError, errorMessage } from "../lib/api";
  import { notices } from "../lib/notifications.svelte";
  import { theme } from "../lib/preferences.svelte";
  import { loadEnvironment, type Result } from "./setup";
  import SetupForm from "./SetupForm.svelte";
  import SetupResult from "./SetupResult.svelte";

  let result = $state.raw<Result>();

  // Only the errors of a running node have a type.
  const isFromNode = (e: unknown) => e instanceof ApiError && e.type !== "";

  $effect(() => {
    document.documentElement.dataset.theme = theme.current;
  });
</script>

<main>
  <div class="page">
    <h1><img src="./rook.svg" alt="" width="28" height="28" /> {result ? `Node ${result.NodeTag} is running` : "Set up Rookery"}</h1>
    {#if result}
      <SetupResult {result} />
    {:else}
      {#await loadEnvironment() then environment}
        <SetupForm {environment} onDone={(r) => (result = r)} />
      {:catch e}
        {#if isFromNode(e)}<p>This server is already set up. <a href="./">Open the Studio</a></p>
        {:else}<p class="error" role="alert">{errorMessage(e)}</p>{/if}
      {/await}
    {/if}
    <p class="muted" role="status">{notices.toasts[0]?.text}</p>
  </div>
</main>

<style>
  main {
    height: 100%;
    overflow: auto;
  }
  .page {
    display: grid;
    gap: 14px;
    max-width: 660px;
    margin: 0 auto;
    padding: 5vh 16px 16px;
    overflow-wrap: anywhere;
  }
  .page :global(:is(form, .card)) {
    display: grid;
    gap: 12px;
  }
  h1 {
    display: flex;
    align-items: center;
    gap: 10px;
    font-size: 22px;
  }
</style>
