<!-- The empty state of a database without documents, with ways to add some. -->
<script lang="ts">
  import { of, post } from "../../lib/api";
  import { done, problem } from "../../lib/notices.svelte";
  import { link, place } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { refresh } from "../../lib/state.svelte";

  let { filled }: { filled?: () => void } = $props();

  async function sample() {
    try {
      await post(of(place.database, "studio/sample-data"));
      done("Sample data added.");
      filled?.();
      await refresh();
    } catch (e) {
      problem(e, "Couldn't add the sample data");
    }
  }
</script>

<p class="soft">
  This database is empty.
  {#if may("write")}
    Create a <a href={link("document", { new: "@empty" })}>document</a>{#if may("admin")},
      <a href={link("import")}>import a file</a>,{/if} or <button class="link" onclick={sample}>add the sample data</button>.
  {/if}
</p>

<style>
  p {
    padding: 24px 16px;
  }
</style>
