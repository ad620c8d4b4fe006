<!-- Renders the description of a setting, with its inline code and its links to the manual. -->
<script lang="ts">
  import { manualLink } from "../../lib/manual";

  let { text }: { text: string } = $props();

  const SETTINGS_PAGE = "reference/settings.md"; // links are relative to this page

  // parts splits the Markdown into `code`, [label](target) links, and runs of plain text.
  const parts = $derived([...text.matchAll(/`([^`]*)`|\[([^\]]*)\]\(([^)\s]*)\)|.[^`[]*/gs)]);
</script>

{#each parts as [match, code, label, target], i (i)}
  {#if code !== undefined}<code>{code}</code>
  {:else if target && manualLink(target, SETTINGS_PAGE)}<a href={manualLink(target, SETTINGS_PAGE)}>{label!.replaceAll("`", "")}</a>
  {:else}{label ?? match}{/if}
{/each}
