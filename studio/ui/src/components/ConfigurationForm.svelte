<!--
  The layout around the fields of a Configuration. Admins get a Save button, and the form is
  read-only for other users.
-->
<script lang="ts" generics="Stored, Draft">
  import type { Snippet } from "svelte";

  import type { Configuration } from "../lib/configuration.svelte";
  import { currentRoute } from "../lib/router.svelte";
  import { may } from "../lib/session.svelte";
  import ErrorMessage from "./ErrorMessage.svelte";

  let {
    configuration,
    save,
    inlineErrors = false,
    children,
  }: {
    configuration: Configuration<Stored, Draft>;
    save: () => void;
    inlineErrors?: boolean; // the children display configuration.failure, so this form does not
    children: Snippet;
  } = $props();
</script>

<form class="view" onsubmit={(event) => (event.preventDefault(), save())}>
  <div class="toolbar">
    {#if may("admin")}
      <button class="button primary" disabled={!configuration.changed || configuration.busy}>Save</button>
    {:else}
      <span class="muted">Changing these settings requires admin access to {currentRoute.database}.</span>
    {/if}
    {#if configuration.changed}
      <button type="button" class="button" disabled={configuration.busy} onclick={configuration.load}>Discard changes</button>
      <span class="tag warning">Unsaved</span>
    {/if}
  </div>
  {#if configuration.outdated}
    <ErrorMessage
      error="Your changes were not saved: this configuration was changed elsewhere. Discard your changes to see the current one."
    />
  {:else if configuration.failure && !inlineErrors}
    <ErrorMessage error={configuration.failure} retry={configuration.draft === undefined ? configuration.load : undefined} />
  {/if}
  {#if configuration.draft !== undefined}
    <!--
      svelte-ignore a11y_no_noninteractive_tabindex (a read-only form has nothing else to focus for
      keyboard scrolling)
    -->
    <div class="body" tabindex={may("admin") ? undefined : 0}>
      <fieldset disabled={!may("admin")}>{@render children()}</fieldset>
    </div>
  {/if}
</form>

<style>
  fieldset,
  fieldset > :global(section) {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: 10px;
  }
  fieldset {
    gap: 28px;
    min-width: 0;
    max-width: 900px;
    margin: 0;
    padding: 0;
    border: 0;
  }
</style>
