<!--
  Shows the subscription named in the URL. A different name recreates the component, with an empty
  history.
-->
<script lang="ts">
  import { place } from "../../lib/router.svelte";
  import Page from "./Page.svelte";

  const name = $derived(place.query.name ?? "");
</script>

{#key name}<Page {name} />{/key}
