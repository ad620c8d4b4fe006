<!--
  Shows the message of an error, which is often the server's own text. Whitespace is preserved,
  because the message of a syntax error quotes the source line, with a caret (^) on the next line
  under the position of the error.
-->
<script lang="ts">
  import { errorMessage } from "../lib/api";

  let { error, retry }: { error: unknown; retry?: () => void } = $props();
</script>

<div class="error-message" role="alert">
  <pre>{errorMessage(error)}</pre>
  {#if retry}<button class="button" onclick={retry}>Try again</button>{/if}
</div>

<style>
  .error-message {
    display: grid;
    gap: 10px;
    justify-items: start;
    margin: 12px 16px;
    padding: 10px 14px;
    border-radius: var(--radius);
    background: var(--error-bg);
    color: var(--error);
  }
</style>
