<!--
  The layout around the fields of a Configuration. Admins get a Save button, and the form is
  read-only for other users.
-->
<script lang="ts" generics="Stored, Draft">
  import type { Snippet } from "svelte";

  import type { Configuration } from "../lib/configuration.svelte";
  import { place } from "../lib/router.svelte";
  import { may } from "../lib/session.svelte";
  import Problem from "./Problem.svelte";

  let {
    of: c,
    save,
    placed = false,
    children,
  }: {
    of: Configuration<Stored, Draft>;
    save: () => void;
    placed?: boolean; // the fields display the error themselves
    children: Snippet;
  } = $props();
</script>

<form class="view" onsubmit={(event) => (event.preventDefault(), save())}>
  <div class="bar">
    {#if may("admin")}
      <button class="button main" disabled={!c.changed || c.busy}>Save</button>
    {:else}
      <span class="soft">Changing these settings requires admin access to {place.database}.</span>
    {/if}
    {#if c.changed}
      <button type="button" class="button" disabled={c.busy} onclick={c.load}>Discard changes</button>
      <span class="tag warn">Unsaved</span>
    {/if}
  </div>
  {#if c.outdated}
    <Problem error="Your changes were not saved: this configuration was changed elsewhere. Discard your changes to see the current one." />
  {:else if c.failure && !placed}
    <Problem error={c.failure} retry={c.draft === undefined ? c.load : undefined} />
  {/if}
  {#if c.draft !== undefined}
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
