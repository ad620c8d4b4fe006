<!--
  A card about an ongoing condition that the operator should know of, with the button that ends it.
-->
<script lang="ts">
  import type { Snippet } from "svelte";

  let { title, children, action }: { title: string; children: Snippet; action?: Snippet } = $props();
</script>

<section class="card" aria-label={title}>
  <div>
    <h3>{title}</h3>
    {@render children()}
  </div>
  {@render action?.()}
</section>

<style>
  section {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 8px 16px;
    margin-bottom: 14px;
    padding: 10px 14px;
    border-left: 3px solid var(--accent);
  }
  div {
    flex: 1 1 300px;
    overflow-wrap: anywhere;
  }
</style>
