<!-- The ID in a table row. If it doesn't fit, its start is cut off, because IDs differ at the end. -->
<script lang="ts">
  import { link } from "../../lib/router.svelte";

  let { id }: { id: string } = $props();
</script>

<a href={link("document", { id })} tabindex="-1" title={id}><bdi>{id}</bdi></a>

<style>
  a {
    display: block;
    width: fit-content;
    max-width: 100%;
    overflow: hidden;
    direction: rtl;
    text-overflow: ellipsis;
  }
</style>
