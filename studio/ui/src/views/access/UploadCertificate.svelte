<!-- A dialog that registers a certificate issued by another CA. -->
<script lang="ts">
  import { put } from "../../lib/api";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import { toGrant } from "./access";
  import FormDialog from "../../components/FormDialog.svelte";
  import GrantFields from "./GrantFields.svelte";

  let { close }: { close: () => void } = $props();

  const FILE_BYTES_MAX = 256 << 10; // ten times the size of a long certificate chain

  let file = $state.raw<File>();
  let name = $state("");
  let password = $state("");
  let grant = $state(toGrant());

  // selectFile also fills in an empty name with the file's name, without its extension.
  function selectFile(selected?: File) {
    file = selected;
    name ||= selected?.name.replace(/\.[^.]*$/, "").slice(0, 64) ?? "";
  }

  // readBase64 returns the content of a file in Base64. For a PEM file, it returns only the
  // certificates, so a private key in it never leaves the browser. A binary file (DER or PFX) is
  // returned whole.
  async function readBase64(file: File) {
    if (file.size > FILE_BYTES_MAX) throw new Error(`${file.name} is too large for a certificate. Choose a PEM, DER or PFX file.`);
    const raw = Array.from(new Uint8Array(await file.arrayBuffer()), (byte) => String.fromCharCode(byte)).join("");
    if (!raw.includes("-----BEGIN ")) return btoa(raw);
    const certificates = raw.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g);
    if (!certificates) throw new Error(`${file.name} contains no certificate. Choose the file with the certificate, not its key.`);
    return btoa(certificates.join("\n") + "\n");
  }

  async function upload() {
    const Name = name.trim();
    await put("admin/certificates", { body: { Name, Certificate: await readBase64(file!), Password: password, ...toGrant(grant) } });
    notifySuccess(`Certificate ${Name} registered.`);
    close();
  }
</script>

<FormDialog title="Upload certificate" submitLabel="Upload" ready={file !== undefined && name.trim() !== ""} onSubmit={upload} {close}>
  <label class="field">
    <span>Certificate file (PEM, DER or PFX)</span>
    <input type="file" onchange={(event) => selectFile(event.currentTarget.files?.[0])} />
  </label>
  {#if /\.(pfx|p12)$/i.test(file?.name ?? "")}
    <label class="field"><span>PFX password</span><input class="input" type="password" bind:value={password} autocomplete="off" /></label>
    <p class="muted">The server reads the certificate from this file, and discards the private key.</p>
  {/if}
  <label class="field"><span>Name</span><input class="input" bind:value={name} maxlength="64" autocomplete="off" /></label>
  <GrantFields bind:grant />
</FormDialog>
