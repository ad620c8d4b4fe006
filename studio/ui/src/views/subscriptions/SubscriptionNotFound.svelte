<!-- Shown when the URL names a subscription that does not exist. -->
<script lang="ts">
  import { link } from "../../lib/router.svelte";

  let { name }: { name: string } = $props();
</script>

<section>
  <h2>There is no subscription “{name}”</h2>
  <p class="muted">It may have been renamed or deleted. <a href={link("subscriptions")}>Go to subscriptions</a></p>
</section>

<style>
  section {
    padding: 24px 16px;
    overflow-wrap: anywhere;
  }
</style>
