<!-- The outcome of a script for one document or message, with its log output. -->
<script lang="ts">
  import Failed from "@lucide/svelte/icons/circle-alert";
  import Check from "@lucide/svelte/icons/circle-check";

  import { errorText, type ScriptError } from "./test-run.svelte";

  // title names the document or message. text summarizes what the script produced, such as "3
  // rows", and is replaced by the error if there is one. output holds the lines that the script
  // logged.
  let { title, text, error, output }: { title: string; text: string; error: ScriptError | null; output: string[] | null } = $props();
</script>

<div class="outcome">
  <span class={error ? "error" : "success"}>
    {#if error}<Failed size={16} />{:else}<Check size={16} />{/if}
  </span>
  <div>
    <b>{title}</b>
    <span class={error ? "error" : "muted"}>{error ? errorText(error) : text}</span>
    {#if output?.length}<pre class="muted">{output.join("\n")}</pre>{/if}
  </div>
</div>

<style>
  .outcome {
    display: flex;
    gap: 8px;
    overflow-wrap: anywhere;
  }
  .outcome > span {
    display: flex;
    padding-top: 2px;
  }
  b {
    margin-right: 4px;
  }
</style>
