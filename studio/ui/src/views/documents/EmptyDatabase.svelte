<!-- The empty state of a database without documents, with ways to add some. -->
<script lang="ts">
  import { databasePath, post } from "../../lib/api";
  import { notifySuccess, notifyError } from "../../lib/notifications.svelte";
  import { link, currentRoute } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { refreshState } from "../../lib/state.svelte";

  let { onSampleAdded }: { onSampleAdded?: () => void } = $props();

  async function addSampleData() {
    try {
      await post(databasePath(currentRoute.database, "studio/sample-data"));
      notifySuccess("Sample data added.");
      onSampleAdded?.();
      await refreshState();
    } catch (e) {
      notifyError(e, "Couldn't add the sample data");
    }
  }
</script>

<p class="muted">
  This database is empty.
  {#if may("write")}
    Create a <a href={link("document", { new: "@empty" })}>document</a>{#if may("admin")},
      <a href={link("import")}>import a file</a>,{/if} or <button class="link" onclick={addSampleData}>add the sample data</button>.
  {/if}
</p>

<style>
  p {
    padding: 24px 16px;
  }
</style>
