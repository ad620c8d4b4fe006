<!-- A dialog that shows a secret which the server sends only once. -->
<script lang="ts">
  import type { Snippet } from "svelte";

  import Dialog from "../../components/Dialog.svelte";
  import Copyable from "./Copyable.svelte";

  // text is the secret, and noun names it on the Copy button, such as "key".
  let { title, text, noun, close, children }: { title: string; text: string; noun: string; close: () => void; children: Snippet } =
    $props();
</script>

<Dialog {title} width={640} {close}>
  {@render children()}
  <Copyable {text} {noun} />
  {#snippet actions()}<button type="button" class="button primary" onclick={close}>Done</button>{/snippet}
</Dialog>
