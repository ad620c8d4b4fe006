<!-- Explains what remains after a schedule is deleted. -->
<script lang="ts">
  import type { Definition } from "./definition";

  let { definition }: { definition: Definition } = $props();
</script>

<p>This schedule will no longer run. Existing backups stay in their targets, and you can still restore them from the list of databases.</p>
{#if definition.BackupEncryptionSettings?.EncryptionMode === "UseProvidedKey"}
  <p class="warning">The encryption key for these backups will be deleted from the server. Make sure that you have it.</p>
{/if}
