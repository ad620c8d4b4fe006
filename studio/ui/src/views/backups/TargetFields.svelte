<!-- Where a target is, and how to sign in to it. -->
<script lang="ts">
  import Fields from "../../components/Fields.svelte";
  import { TARGETS, type Kind, type Settings } from "./targets";

  let { kind, settings = $bindable() }: { kind: Kind; settings: Settings } = $props();

  // A program may print the settings that are missing here.
  const fields = $derived(TARGETS[kind].fields.map((f) => (settings.GetBackupConfigurationScript ? { ...f, required: false } : f)));
</script>

<Fields {fields} bind:settings />
