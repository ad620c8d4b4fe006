<!--
  The error message of a worker or a script. A message that is long or has several lines, such as
  one with a stack trace, shows only its beginning until it is expanded.
-->
<script lang="ts">
  let { text }: { text: string } = $props();

  const SUMMARY_LENGTH_MAX = 160;

  const summary = $derived([...text.trim().split("\n", 1)[0]!].slice(0, SUMMARY_LENGTH_MAX).join(""));
</script>

{#if summary === text.trim()}
  <div>{summary}</div>
{:else}
  <details>
    <summary>{summary}…</summary>
    <pre>{text}</pre>
  </details>
{/if}

<style>
  div,
  summary {
    overflow-wrap: anywhere;
  }
  summary {
    min-height: 24px;
    cursor: pointer;
  }
  pre {
    margin: 4px 0;
    padding: 8px 10px;
    border-radius: var(--radius);
    background: var(--page-bg);
  }
</style>
