<!-- Form fields for the location and the credentials of a backup target. -->
<script lang="ts">
  import FieldsForm from "../../components/FieldsForm.svelte";
  import { TARGETS, type TargetKind, type TargetSettings } from "./targets";

  let { kind, settings = $bindable() }: { kind: TargetKind; settings: TargetSettings } = $props();

  // GetBackupConfigurationScript names a program that the server runs to get settings of the
  // target, such as temporary credentials. If it is set, no field is required, because the program
  // can supply the missing settings.
  const fields = $derived(TARGETS[kind].fields.map((f) => (settings.GetBackupConfigurationScript ? { ...f, required: false } : f)));
</script>

<FieldsForm {fields} bind:settings />
