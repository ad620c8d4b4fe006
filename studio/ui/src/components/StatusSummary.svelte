<!-- The overall status at the top of a view, and what it means for the user. -->
<script lang="ts">
  import Check from "@lucide/svelte/icons/circle-check";
  import Warning from "@lucide/svelte/icons/triangle-alert";

  // The status is a success if `good` is set, or else a failure if `bad` is set, or else a warning.
  let { good, bad = false, title, text }: { good: boolean; bad?: boolean; title: string; text: string } = $props();
</script>

<section role="status">
  <span class={good ? "success" : bad ? "error" : "warning"}>
    {#if good}<Check size={20} />{:else}<Warning size={20} />{/if}
  </span>
  <div>
    <h2>{title}</h2>
    <p class="muted">{text}</p>
  </div>
</section>

<style>
  section {
    display: flex;
    gap: 12px;
    padding-bottom: 14px;
    overflow-wrap: anywhere;
  }
</style>
