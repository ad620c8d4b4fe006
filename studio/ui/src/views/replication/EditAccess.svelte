<!--
  A dialog that creates or edits an access to a hub. The certificate is either generated now and
  downloaded once, or supplied by the sink.
-->
<script lang="ts">
  import { untrack } from "svelte";

  import Dialog from "../../components/Dialog.svelte";
  import FormDialog from "../../components/FormDialog.svelte";
  import { post, put } from "../../lib/api";
  import { saveFile } from "../../lib/files";
  import { notifySuccess } from "../../lib/notifications.svelte";
  import RadioOption from "../backups/RadioOption.svelte";
  import { apiPath, type Definition } from "../tasks/draft.svelte";
  import AllowedPaths from "./AllowedPaths.svelte";
  import { readBase64, decodeBase64, stripPrivateKey, type Access } from "./replication";

  // path is the API route of the hub's accesses. original is the access to edit, and is missing for
  // a new one.
  let {
    hub,
    path,
    original,
    onSaved,
    close,
  }: { hub: Definition; path: string; original?: Access; onSaved: () => unknown; close: () => void } = $props();

  const { Name = "", AllowedHubToSinkPaths = [], AllowedSinkToHubPaths = [] } = untrack(() => original) ?? ({} as Partial<Access>);

  let access = $state<Definition>({ Name, AllowedHubToSinkPaths, AllowedSinkToHubPaths });
  let source = $state<"generate" | "upload">("generate");
  let files = $state<FileList | null>();
  // The generated certificate as a PFX file in Base64, or "" until one has been generated. It
  // includes the private key, which the server does not keep.
  let pfx = $state("");

  const fileName = $derived(`${access.Name.trim().replace(/[^\p{L}\p{N}_-]+/gu, "-")}.pfx`);
  const download = () => saveFile(fileName, [decodeBase64(pfx)], "application/x-pkcs12");

  // obtainCertificate returns the certificate of the access, with the property names of the
  // server's response. PublicKey is the whole certificate without its private key, in Base64.
  // Certificate is the PFX file with the private key, and is present only for a newly generated
  // certificate.
  async function obtainCertificate(): Promise<{ PublicKey: string; Certificate?: string }> {
    if (original) return { PublicKey: original.Certificate };
    if (source === "upload") return { PublicKey: stripPrivateKey(await readBase64(files![0]!)) };
    return post(apiPath("admin/pull-replication/generate-certificate"), { query: { name: access.Name.trim() } });
  }

  async function save() {
    const { PublicKey, Certificate } = await obtainCertificate();
    await put(path, { query: { name: hub.Name }, body: { ...access, Name: access.Name.trim(), CertificateBase64: PublicKey } });
    notifySuccess(`${access.Name} saved.`);
    await onSaved();
    if (!Certificate) return close();
    pfx = Certificate;
    download();
  }
</script>

{#if pfx}
  <Dialog title="Certificate of {access.Name}" {close}>
    <p>
      Your browser has downloaded <code>{fileName}</code>. Choose that file in the sink, with <b>{hub.Name}</b> as the name of the hub.
    </p>
    <p class="warning">It holds the private key and has no password. You can't download it again once you close this.</p>
    {#snippet actions()}
      <button type="button" class="button" onclick={download}>Download again</button>
      <button type="button" class="button primary" onclick={close}>Done</button>
    {/snippet}
  </Dialog>
{:else}
  <FormDialog
    title={original ? `Access ${original.Name}` : "New access"}
    submitLabel={original || source === "upload" ? "Save" : "Save and download"}
    ready={access.Name.trim() !== "" && (source === "generate" || Boolean(files?.length))}
    onSubmit={save}
    {close}
  >
    <label class="field">
      <span>Name</span><input class="input" required autocomplete="off" placeholder="Oslo office" bind:value={access.Name} />
    </label>
    {#if !original}
      <RadioOption name="source" value="generate" bind:group={source} title="Generate a certificate">
        You download it once, for the sink.
      </RadioOption>
      <RadioOption name="source" value="upload" bind:group={source} title="Use the sink's own certificate">
        Its private key stays there.
      </RadioOption>
      {#if source === "upload"}<input type="file" aria-label="Certificate file" accept=".pem,.crt,.cer,.der" bind:files />{/if}
    {/if}
    <AllowedPaths bind:definition={access} mode={hub.Mode} />
    {#if !hub.WithFiltering}<p class="muted small">Without any paths, the sink replicates all documents.</p>{/if}
  </FormDialog>
{/if}

<style>
  p {
    overflow-wrap: anywhere;
  }
</style>
