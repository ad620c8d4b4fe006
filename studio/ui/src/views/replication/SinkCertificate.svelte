<!--
  The certificate with which a sink authenticates to its hub. The server stores it as a secret.
-->
<script lang="ts">
  import FieldsForm from "../../components/FieldsForm.svelte";
  import { SECRET_MASK } from "../../lib/fields";
  import { notifyError } from "../../lib/notifications.svelte";
  import type { Definition } from "../tasks/draft.svelte";
  import { readBase64 } from "./replication";

  let { sink = $bindable() }: { sink: Definition } = $props();

  async function selectFile(file: File | undefined) {
    if (!file) return;
    try {
      [sink.CertificateWithPrivateKey, sink.CertificatePassword] = [await readBase64(file), ""];
    } catch (e) {
      notifyError(e);
    }
  }

  // The server returns SECRET_MASK in place of a certificate that it has stored.
  const isStored = $derived(sink.CertificateWithPrivateKey === SECRET_MASK);
</script>

<label class="field">
  <span>{isStored ? "Replace the stored certificate" : "Certificate"}</span>
  <input type="file" accept=".pfx,.p12,.pem" onchange={(e) => selectFile(e.currentTarget.files?.[0])} />
</label>
{#if sink.CertificateWithPrivateKey && !isStored}
  <FieldsForm
    fields={[{ name: "CertificatePassword", label: "Password of the file", type: "secret", hint: "None" }]}
    bind:settings={sink}
  />
{/if}
<p class="muted small">
  The PFX file of an access of the hub. A hub that is not secured needs none. Test connection doesn't use it: save the sink to see whether
  the hub accepts it.
  {#if isStored}<button class="link" onclick={() => (sink.CertificateWithPrivateKey = sink.CertificatePassword = null)}>
      Remove the stored certificate
    </button>{/if}
</p>

<style>
  input {
    min-width: 0;
  }
</style>
