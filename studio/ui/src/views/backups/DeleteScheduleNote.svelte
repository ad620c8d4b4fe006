<!-- Explains what remains after a schedule is deleted. -->
<script lang="ts">
  import type { Definition } from "./definition";

  let { definition }: { definition: Definition } = $props();
</script>

<p>It makes no more backups. Those that exist stay in their targets, and you can still restore them from the list of databases.</p>
{#if definition.BackupEncryptionSettings?.EncryptionMode === "UseProvidedKey"}
  <p class="warning">The server forgets their encryption key. Make sure that you have it.</p>
{/if}
