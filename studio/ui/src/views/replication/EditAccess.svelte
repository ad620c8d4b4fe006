<!--
  A dialog that creates or edits an access to a hub. The certificate is either generated now and
  downloaded once, or supplied by the sink.
-->
<script lang="ts">
  import { untrack } from "svelte";

  import Dialog from "../../components/Dialog.svelte";
  import Form from "../../components/Form.svelte";
  import { post, put } from "../../lib/api";
  import { save } from "../../lib/files";
  import { done } from "../../lib/notices.svelte";
  import Option from "../backups/Option.svelte";
  import { route, type Definition } from "../tasks/draft.svelte";
  import Paths from "./Paths.svelte";
  import { base64Of, bytesOf, publicPart, type Access } from "./replication";

  let { hub, path, before, saved, close }: { hub: Definition; path: string; before?: Access; saved: () => unknown; close: () => void } =
    $props();

  const { Name = "", AllowedHubToSinkPaths = [], AllowedSinkToHubPaths = [] } = untrack(() => before) ?? ({} as Partial<Access>);

  let access = $state<Definition>({ Name, AllowedHubToSinkPaths, AllowedSinkToHubPaths });
  let source = $state<"generate" | "upload">("generate");
  let files = $state<FileList | null>();
  let pfx = $state(""); // includes the private key, which the server does not keep

  const fileName = $derived(`${access.Name.trim().replace(/[^\p{L}\p{N}_-]+/gu, "-")}.pfx`);
  const download = () => save(fileName, [bytesOf(pfx)], "application/x-pkcs12");

  async function certificate(): Promise<{ PublicKey: string; Certificate?: string }> {
    if (before) return { PublicKey: before.Certificate };
    if (source === "upload") return { PublicKey: publicPart(await base64Of(files![0]!)) };
    return post(route("admin/pull-replication/generate-certificate"), { query: { name: access.Name.trim() } });
  }

  async function send() {
    const { PublicKey, Certificate } = await certificate();
    await put(path, { query: { name: hub.Name }, body: { ...access, Name: access.Name.trim(), CertificateBase64: PublicKey } });
    done(`${access.Name} saved.`);
    await saved();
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
    <p class="warn">It holds the private key and has no password. You can't download it again once you close this.</p>
    {#snippet actions()}
      <button type="button" class="button" onclick={download}>Download again</button>
      <button type="button" class="button main" onclick={close}>Done</button>
    {/snippet}
  </Dialog>
{:else}
  <Form
    title={before ? `Access ${before.Name}` : "New access"}
    act={before || source === "upload" ? "Save" : "Save and download"}
    ready={access.Name.trim() !== "" && (source === "generate" || Boolean(files?.length))}
    {send}
    {close}
  >
    <label class="field">
      <span>Name</span><input class="input" required autocomplete="off" placeholder="Oslo office" bind:value={access.Name} />
    </label>
    {#if !before}
      <Option name="source" value="generate" bind:group={source} title="Generate a certificate">You download it once, for the sink.</Option>
      <Option name="source" value="upload" bind:group={source} title="Use the sink's own certificate">Its private key stays there.</Option>
      {#if source === "upload"}<input type="file" aria-label="Certificate file" accept=".pem,.crt,.cer,.der" bind:files />{/if}
    {/if}
    <Paths bind:of={access} mode={hub.Mode} />
    {#if !hub.WithFiltering}<p class="soft small">Without any paths, the sink replicates all documents.</p>{/if}
  </Form>
{/if}

<style>
  p {
    overflow-wrap: anywhere;
  }
</style>
