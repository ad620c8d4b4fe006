<!--
  Lists the certificates and API keys with their permissions, and points out which ones expire soon.
  Cluster administrators also see the join tokens.
-->
<script lang="ts">
  import Plus from "@lucide/svelte/icons/plus";

  import ErrorMessage from "../../components/ErrorMessage.svelte";
  import { currentRoute, setQuery } from "../../lib/router.svelte";
  import { may } from "../../lib/session.svelte";
  import { summarizeExpirations, type ApiKey, type Certificate } from "./access";
  import ApiKeys from "./ApiKeys.svelte";
  import Certificates from "./Certificates.svelte";
  import JoinTokens from "./JoinTokens.svelte";
  import NewCertificate from "./NewCertificate.svelte";
  import NewKey from "./NewKey.svelte";
  import NewToken from "./NewToken.svelte";
  import { PolledResource } from "../../lib/polled.svelte";
  import UploadCertificate from "./UploadCertificate.svelte";
  import StatusSummary from "../../components/StatusSummary.svelte";

  const certificates = new PolledResource<{ Results: Certificate[] }>("admin/certificates", () => ({ metadataOnly: true }));
  const keys = new PolledResource<{ Results: ApiKey[] }>("admin/api-keys");

  let tokens = $state<JoinTokens>(); // the component, which loads the join tokens itself
  let dialog = $state<"" | "certificate" | "upload" | "key" | "token">("");

  const filter = $derived((currentRoute.query.filter ?? "").trim().toLowerCase());
  const failure = $derived(certificates.failure ?? keys.failure);

  // close closes the dialog, and reloads the list to which the dialog may have added an item.
  function close() {
    void (dialog === "token" ? tokens : dialog === "key" ? keys : certificates)?.refresh();
    dialog = "";
  }
</script>

<div class="toolbar">
  <button class="button primary" onclick={() => (dialog = "certificate")}><Plus size={15} /> New certificate</button>
  <button class="button" onclick={() => (dialog = "key")}>New API key</button>
  {#if may("cluster admin")}<button class="button" onclick={() => (dialog = "token")}>New join token</button>{/if}
  <button class="button ghost" onclick={() => (dialog = "upload")}>Upload certificate</button>
  <input
    class="input ml-auto"
    type="search"
    placeholder="Filter by name"
    aria-label="Filter by name"
    value={currentRoute.query.filter ?? ""}
    oninput={(event) => setQuery({ filter: event.currentTarget.value })}
  />
</div>
{#if failure}<ErrorMessage error={failure} />{/if}
<div class="body">
  {#if certificates.value && keys.value}<StatusSummary {...summarizeExpirations(certificates.value.Results, keys.value.Results)} />{/if}
  {#if certificates.value}<Certificates certificates={certificates.value.Results} {filter} onChange={certificates.refresh} />{/if}
  {#if keys.value}<ApiKeys apiKeys={keys.value.Results} {filter} onChange={keys.refresh} />{/if}
  {#if may("cluster admin")}<JoinTokens bind:this={tokens} {filter} />{/if}
</div>

{#if dialog === "certificate"}
  <NewCertificate {close} />
{:else if dialog === "upload"}
  <UploadCertificate {close} />
{:else if dialog === "key"}
  <NewKey accounts={[...new Set(keys.value?.Results.map((k) => k.Account))]} {close} />
{:else if dialog === "token"}
  <NewToken {close} />
{/if}
