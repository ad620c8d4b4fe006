<!--
  Shows an encryption key that the browser has generated. The key is shown only here, so the user
  has to confirm that they saved it.
-->
<script lang="ts" module>
  // A key is 32 random bytes in Base64, which makes 43 characters and one "=". KEY_PATTERN is for
  // the pattern attribute of an input, and allows whitespace around the key.
  export const generateKey = () => btoa(String.fromCharCode(...crypto.getRandomValues(new Uint8Array(32))));
  export const KEY_PATTERN = "\\s*[A-Za-z0-9+\\/]{43}=\\s*";
</script>

<script lang="ts">
  import Copyable from "../access/Copyable.svelte";

  // consequence completes the sentence "Without it, …". saved is true once the user has confirmed
  // that they saved the key.
  let { key, consequence, saved = $bindable() }: { key: string; consequence: string; saved: boolean } = $props();
</script>

<Copyable text={key} noun="key" />
<p class="muted">This key is shown only once. Without it, {consequence}.</p>
<label class="checkbox-label"><input type="checkbox" bind:checked={saved} /> I have saved the key in a safe place</label>
