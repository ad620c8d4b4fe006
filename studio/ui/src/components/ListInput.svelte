<!--
  A text input for a list. Items are separated by commas, or by line breaks if `lines` is set. The
  typed text is preserved until the list is changed from outside.
-->
<script lang="ts">
  import { untrack } from "svelte";

  let {
    value = $bindable(),
    lines = false,
    ...rest
  }: {
    value: string[] | null | undefined;
    lines?: boolean;
    placeholder?: string;
    required?: boolean;
    form?: string;
    list?: string; // the HTML attribute: the ID of a datalist with suggestions
    onchange?: () => void;
  } = $props();

  let text = $state("");

  const parseItems = (input: string) =>
    input
      .split(lines ? "\n" : ",")
      .map((item) => item.trim())
      .filter(Boolean);

  $effect.pre(() => {
    if (JSON.stringify(value ?? []) !== JSON.stringify(untrack(() => parseItems(text)))) text = (value ?? []).join(lines ? "\n" : ", ");
  });

  const onInput = (input: string) => (value = parseItems((text = input)));
</script>

{#if lines}<textarea class="input mono" rows="3" spellcheck="false" {...rest} bind:value={() => text, onInput}></textarea>
{:else}<input class="input" autocomplete="off" spellcheck="false" {...rest} bind:value={() => text, onInput} />{/if}
